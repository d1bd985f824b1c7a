/** Reads the rules in layers.json, and the packages of the workspace. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './source-tree.ts'

export interface Layers {
  /** For each package directory, the packages that it may import, and those that only its tests may import. */
  readonly packages: Readonly<
    Record<string, { readonly imports: readonly string[]; readonly testOnly: readonly string[] }>
  >
  /** The layer order: maps each `src` directory to its subdirectories, from the top layer to the bottom. */
  readonly columns: Readonly<Record<string, readonly string[]>>
  /** Import allowlists: maps a directory to the only directories from which it may import. */
  readonly reaches: Readonly<Record<string, readonly string[]>>
  /** Files and directories of each `src` that may use protobuf messages. */
  readonly protobuf: Readonly<Record<string, readonly string[]>>
  /** The deterministic code, and the names and modules that it must not use. */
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
  /** The specifiers that other packages may import, such as `@stratalog/proto/records`; `*` stands for any text. */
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

/** Returns the innermost package that contains the file; `null` if there is none. */
export function packageOf(path: string, packages: readonly WorkspacePackage[]): WorkspacePackage | null {
  return packages
    .filter((each) => path.startsWith(`${each.directory}/`))
    .reduce<WorkspacePackage | null>(
      (best, each) => (best && best.directory.length > each.directory.length ? best : each),
      null,
    )
}
