/**
 * The public names of this checkout (commands, settings, exports, routes and metrics), in the format of the lists in
 * `testdata/api`.
 */
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Command } from 'commander'
import { createProgram } from '../../cli/program.ts'
import { ROOT } from '../docs/examples.ts'
import { type Cli, linesOf } from './cli.ts'

/** The separate client packages need no list of their own, because `stratalog` re-exports their public names. */
const PACKAGES = ['broker/raft-ts', 'deploy']

interface Manifest {
  readonly name: string
  readonly exports: Readonly<Record<string, string | { readonly 'typescript-source': string }>>
}

/** Subcommands and their flags, such as `topic create --partitions <value>`. */
export function commandNames(command: Command = createProgram(), path = ''): string[] {
  const flags = command.options.map(
    ({ long, required, optional }) => `${path} ${long}${required || optional ? ' <value>' : ''}`,
  )
  const subcommands = command.commands.flatMap((subcommand) =>
    [subcommand.name(), ...subcommand.aliases()].flatMap((name) => commandNames(subcommand, `${path} ${name}`.trim())),
  )
  return [path, ...flags, ...subcommands]
}

export async function settingNames(cli: Cli): Promise<string[]> {
  return linesOf(await cli.run(['broker', '--print-config'])).map((line) => line.replace(/ = .*/, ''))
}

/** Exported values, types and methods of every entry, such as `stratalog/client Client.prototype.close`. */
export async function exportNames(): Promise<string[]> {
  const names: string[] = []
  for (const directory of PACKAGES) {
    const manifest = JSON.parse(readFileSync(join(ROOT, directory, 'package.json'), 'utf8')) as Manifest
    for (const [entry, target] of Object.entries(manifest.exports)) {
      if (typeof target === 'string') continue
      const exported = await exportsOf(join(ROOT, directory, target['typescript-source']))
      names.push(...exported.map((name) => `${posix.join(manifest.name, entry)} ${name}`))
    }
  }
  return names
}

async function exportsOf(path: string): Promise<string[]> {
  const module = (await import(pathToFileURL(path).href)) as Record<string, unknown>
  const values = Object.entries(module).flatMap(([name, value]) => {
    const members = typeof value === 'function' ? Object.getOwnPropertyNames(value.prototype ?? {}) : []
    return [name, ...members.map((member) => `${name}.prototype.${member}`)]
  })
  // Types do not exist at run time, so they are read from the export lists.
  const types = [...readFileSync(path, 'utf8').matchAll(/export (?:type )?\{([^}]*)\}/g)].flatMap(([, list = '']) =>
    list.split(',').map((item) => item.trim().split(/\s+/).at(-1)!),
  )
  return [...values, ...types]
}

/** Routes and metrics of a running broker, such as `GET /v1/topics` and `metric stratalog_elections_total`. */
export async function httpNames(address: string): Promise<string[]> {
  const { paths } = (await (await fetch(`http://${address}/v1/openapi.json`)).json()) as {
    paths: Record<string, object>
  }
  const routes = Object.entries(paths).flatMap(([path, item]) =>
    Object.keys(item).map((method) => `${method.toUpperCase()} ${path}`),
  )
  const metrics = await (await fetch(`http://${address}/metrics`)).text()
  return [...routes, ...[...metrics.matchAll(/^# TYPE (\S+)/gm)].map(([, name]) => `metric ${name}`)]
}
