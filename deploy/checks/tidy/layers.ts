/** The table of layers.json, and the packages of the workspace. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './source-tree.ts'

export interface Layers {
  readonly packages: Readonly<
    Record<string, { readonly imports: readonly string[]; readonly testOnly: readonly string[] }>
  >
  /** The directories of each `src`, from the top layer to the bottom. */
  readonly columns: Readonly<Record<string, readonly string[]>>
  /** For some directories, the only ones that they may import. */
  readonly reaches: Readonly<Record<string, readonly string[]>>
  /** Files and directories of each `src` that may use protobuf messages. */
  readonly protobuf: Readonly<Record<string, readonly string[]>>
  readonly cores: {
    readonly paths: readonly string[]
    readonly forbiddenNames: readonly string[]
    readonly forbiddenImports: readonly string[]
  }
  readonly sizes: {
    readonly fileLinesMax: number
    readonly functionLinesMax: number
    /** Maps `path#function` to its allowed line count, which may shrink but never grow. */
    readonly longFunctions: Readonly<Record<string, number>>
  }
}

export interface WorkspacePackage {
  /** Path from the root, such as `broker/raft-ts`. */
  readonly directory: string
  readonly name: string
  /** Names that others may import, such as `@stratalog/proto/records`; `*` stands for any text. */
  readonly entries: readonly string[]
}

export function readLayers(): Layers {
  return JSON.parse(readFileSync(join(ROOT, 'layers.json'), 'utf8'), (key, value) =>
    key === '$comment' ? undefined : value,
  ) as Layers
}

export function readPackages(layers: Layers): WorkspacePackage[] {
  return Object.keys(layers.packages).map((directory) => {
    const manifest = JSON.parse(readFileSync(join(ROOT, directory, 'package.json'), 'utf8')) as {
      name: string
      exports?: Record<string, unknown>
    }
    const entries = Object.keys(manifest.exports ?? {}).map((key) => manifest.name + key.slice(1))
    return { directory, name: manifest.name, entries }
  })
}

/** `null` for files of the root. */
export function packageOf(path: string, packages: readonly WorkspacePackage[]): WorkspacePackage | null {
  return packages
    .filter((each) => path.startsWith(`${each.directory}/`))
    .reduce<WorkspacePackage | null>(
      (best, each) => (best && best.directory.length > each.directory.length ? best : each),
      null,
    )
}
