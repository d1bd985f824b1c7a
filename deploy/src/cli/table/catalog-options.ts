/** The options and variables that give a table writer its Iceberg catalog. Secrets are only in variables. */
import type { CatalogOptions } from '@stratalog/consumer'
import type { Command } from 'commander'
import { usageError } from '../../diagnostics/command-error.ts'
import { withOptionGroup } from '../commands/shared-options.ts'

export interface CatalogFlags {
  readonly catalog?: string | undefined
  readonly catalogWarehouse?: string | undefined
}

export function withCatalogOptions(command: Command): Command {
  return withOptionGroup(command, 'Options for another catalog:', [
    ['--catalog <url>', 'the Iceberg REST catalog for tables with table.catalog (or STRATALOG_CATALOG)'],
    ['--catalog-warehouse <name>', 'its warehouse (or STRATALOG_CATALOG_WAREHOUSE)'],
  ])
}

/** Errors: `USAGE`. */
export function resolveCatalog(flags: CatalogFlags): CatalogOptions | undefined {
  const variable = (suffix: string): string | undefined => process.env[`STRATALOG_CATALOG${suffix}`] || undefined
  const url = flags.catalog ?? variable('')
  if (url === undefined && flags.catalogWarehouse !== undefined)
    throw usageError('--catalog-warehouse requires --catalog', 'give --catalog URL')
  // The secrets of the catalog that the environment names are never sent to another one.
  const own = (suffix: string): string | undefined => ((variable('') ?? url) === url ? variable(suffix) : undefined)
  if (url === undefined) return undefined
  return {
    url,
    warehouse: flags.catalogWarehouse ?? own('_WAREHOUSE'),
    token: own('_TOKEN'),
    credential: own('_CREDENTIAL'),
    tokenUrl: own('_TOKEN_URL'),
    scope: own('_SCOPE'),
  }
}
