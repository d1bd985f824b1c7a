/** Completes the validation of `topic.defaults.table.location` at startup, which needs code that is loaded on demand. */
import { isStratalogError } from '@stratalog/proto'
import { TABLE_LOCATION } from '../config/table-config.ts'
import { TOPIC_DEFAULTS_PREFIX, type TopicDefaults } from '../config/topic-config.ts'
import { StartupError } from '../runtime/startup-error.ts'
import { assertDefaultLocationParses } from '../service/tables/location-check.ts'

/** Errors: StartupError CONFIG_INVALID. */
export async function checkDefaultTableLocation(topicDefaults: TopicDefaults): Promise<void> {
  try {
    await assertDefaultLocationParses(topicDefaults.get(TABLE_LOCATION))
  } catch (error) {
    if (!isStratalogError(error)) throw error
    throw new StartupError('CONFIG_INVALID', `${TOPIC_DEFAULTS_PREFIX}${error.message}. ${error.hint}`)
  }
}
