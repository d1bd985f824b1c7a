/** The subcommands of `stratalog acl`. */

import type { Acl } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { CommandError, usageError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { confirm } from '../confirm.ts'
import { printDone, printListing } from '../output/printer.ts'
import { leftColumn, renderTable } from '../output/table.ts'
import { printWarning } from '../output/warning.ts'
import { aclFilters, type FilterOptions, type NewAclOptions, newAcls } from './acl-plan.ts'

const COLUMNS = [
  leftColumn<Acl>('RESOURCE', ({ resourceType }) => resourceType),
  leftColumn<Acl>('NAME', ({ name, pattern }) => (pattern === 'prefixed' ? `${name}...` : name)),
  leftColumn<Acl>('USER', ({ principal }) => principal.replace(/^User:/, '')),
  leftColumn<Acl>('PERMISSION', ({ permission }) => permission),
  leftColumn<Acl>('OPERATION', ({ operation }) => operation),
  leftColumn<Acl>('FROM', ({ host }) => host),
]

export async function addAcls(options: ClusterOptions & NewAclOptions): Promise<void> {
  const acls = newAcls(options)
  const warnings = await withClient(options, ({ admin }) => admin.security.createAcls(acls))
  for (const message of warnings) {
    printWarning({ code: 'ACL_WITHOUT_EFFECT', message, hint: 'see `stratalog acl add --help`' }, options.output)
  }
  const users = [...new Set(acls.map(({ principal }) => principal.replace(/^User:/, '')))].join(', ')
  printDone(`added ${pluralize(acls.length, 'ACL')} for ${users}`, { acls }, options.output)
}

export async function listAcls(options: ClusterOptions & FilterOptions): Promise<void> {
  const found = await withClient(options, ({ admin }) =>
    Promise.all(aclFilters(options, 'match').map((filter) => admin.security.listAcls(filter))),
  )
  // Several filters may match the same ACL, so duplicates are removed.
  const acls = new Map(found.flat().map((acl) => [JSON.stringify(acl), acl]))
  printListing([...acls.values()], COLUMNS, options.output)
}

/** Shows the matching ACLs and, once confirmed, removes exactly those, even if others have been added since. */
export async function removeAcls(options: ClusterOptions<'yes'> & FilterOptions): Promise<void> {
  const filters = aclFilters(options, 'literal')
  if (filters.some((filter) => Object.keys(filter).length === 0)) {
    throw usageError('no filter given', 'specify --user, --topic, --group, --operation, ...')
  }
  await withClient(options, async ({ admin }) => {
    const acls = await admin.security.deleteAcls(filters, { validateOnly: true })
    if (acls.length === 0) {
      const hint = 'see `stratalog acl list`; prefixed ACLs need --prefix'
      throw new CommandError('NOT_FOUND', 'there is no such ACL', hint)
    }
    const count = pluralize(acls.length, 'ACL')
    const warning = `${renderTable(COLUMNS, acls)}This removes ${count}.`
    await confirm({ warning, name: 'remove', declinedMessage: 'no ACL was removed' }, options.yes === true)
    const removed = await admin.security.deleteAcls(acls)
    printDone(`removed ${pluralize(removed.length, 'ACL')}`, { removed }, options.output)
  })
}
