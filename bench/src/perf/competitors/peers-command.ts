/** `npm run bench -- peers`: lists and installs the competing systems, which the CLI calls peers. */
import Table from 'cli-table3'
import { Command } from 'commander'
import { KNOWN_SYSTEMS } from '../systems/known-systems.ts'
import { install, type Recipe } from './install.ts'
import { COMPETITORS_DIRECTORY } from './install-directory.ts'

export function competitorsCommand(): Command {
  const command = new Command('peers').description('show which other systems are installed for comparison, and where')
  command.command('list', { isDefault: true }).description('list the competitors').action(listCompetitors)
  command
    .command('install')
    .description(`install the competitors into ${COMPETITORS_DIRECTORY}, or the directory in STRATALOG_PEERS`)
    .argument('[names...]', 'default: all that are missing')
    .action(installCompetitors)
  return command
}

async function listCompetitors(): Promise<void> {
  const table = new Table({ head: ['system', 'clients', 'classes', 'version'], style: { head: [], border: [] } })
  for (const { name, clients, classes, installation } of KNOWN_SYSTEMS.values()) {
    const found = await installation()
    const version = found.kind === 'installed' ? found.version : `missing; ${found.installWith}`
    table.push([name, clients.join(', '), classes.join(', '), version])
  }
  console.log(table.toString())
}

async function installCompetitors(names: readonly string[]): Promise<void> {
  for (const [name, recipe] of names.length > 0 ? namedRecipes(names) : await missingRecipes()) {
    console.error(`${name}:`)
    await install(recipe, (command) => console.error(`  ${command}`))
  }
  await listCompetitors()
}

function namedRecipes(names: readonly string[]): [string, Recipe][] {
  return names.map((name) => {
    const recipe = KNOWN_SYSTEMS.get(name)?.recipe ?? null
    if (recipe === null) throw new RangeError(`${name}: nothing to install by that name`)
    return [name, recipe]
  })
}

async function missingRecipes(): Promise<[string, Recipe][]> {
  const missing: [string, Recipe][] = []
  for (const { name, recipe, installation } of KNOWN_SYSTEMS.values()) {
    if (recipe !== null && (await installation()).kind === 'missing') missing.push([name, recipe])
  }
  return missing
}
