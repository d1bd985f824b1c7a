/** Authorizes and validates a new `table.location` or `table.catalog` before it is sent to the controller. */

import { isAbsolute } from 'node:path'
import { StratalogError } from '@stratalog/proto'
import { DEFAULT_LOCATION_TYPE, expandLocation, TABLE_CATALOG, TABLE_LOCATION } from '../../config/table-config.ts'
import { checkTableLocationUnused, tableLocationOf } from '../../metadata/table-topics.ts'
import { checkTopicName } from '../../metadata/topic-name.ts'
import { loadModule } from '../../runtime/load-module.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { CLUSTER } from '../../security/access-control.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'

/**
 * Does nothing unless the configs give the topic another non-empty location or catalog name than the one that would apply anyway.
 * Errors: CLUSTER_AUTHORIZATION_FAILED, INVALID_TOPIC, INVALID_CONFIG.
 */
export async function assertTableLocationAllowed(
  { access, controller, lookup, topicDefaults }: ServiceContext,
  context: RequestContext,
  name: string,
  action: 'create' | 'alter',
  set: ReadonlyMap<string, string>,
): Promise<void> {
  const location = set.get(TABLE_LOCATION) ?? ''
  const catalog = set.get(TABLE_CATALOG) ?? ''
  if (location === '' && catalog === '') return
  // Outdated metadata could make a former location look unchanged.
  await lookup.catchUp()
  const { image } = controller()
  const existing = (action === 'alter' ? image.topicsByName.get(name) : undefined) ?? { name, configs: new Map() }
  const assertMaySet = (key: string): void => {
    const denial = access.authorizationError(context, 'alter-configs', 'cluster', CLUSTER)
    const hint = `Setting ${key} requires AlterConfigs on the cluster, because brokers and writers use it with their own credentials.`
    if (denial !== null)
      throw new StratalogError(denial.code, `${denial.message}, which is required to set ${key}`, { hint })
  }
  if (catalog !== '' && catalog !== (existing.configs.get(TABLE_CATALOG) ?? topicDefaults.get(TABLE_CATALOG)))
    assertMaySet(TABLE_CATALOG)
  if (location === '' || location === tableLocationOf(existing, topicDefaults)) return
  assertMaySet(TABLE_LOCATION)
  orThrow(checkTopicName(name) ?? checkTableLocationUnused(image, topicDefaults, name, location))
  await assertLocationParses(expandLocation(location, name))
}

/** Completes the validation of `topic.defaults.table.location`, whose form is checked elsewhere. Errors: INVALID_CONFIG. */
export async function assertDefaultLocationParses(text: string | undefined): Promise<void> {
  const location = DEFAULT_LOCATION_TYPE.normalize(text ?? '')
  if (location) await assertLocationParses(expandLocation(location, 'topic'))
}

async function assertLocationParses(location: string): Promise<void> {
  const invalid = (reason: string, hint?: string): StratalogError =>
    new StratalogError('INVALID_CONFIG', `${TABLE_LOCATION} is invalid: ${reason}`, {
      metadata: { key: TABLE_LOCATION },
      ...(hint !== undefined && { hint }),
    })
  if (!/^(s3|file):/i.test(location) && !isAbsolute(location)) throw invalid("it is not absolute on the broker's host")
  const { parseTableLocation } = await loadModule(() => import('@stratalog/iceberg'))
  try {
    parseTableLocation(location)
  } catch (error) {
    throw error instanceof StratalogError ? invalid(error.message, error.hint) : error
  }
}
