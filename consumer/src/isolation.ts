/** The isolation level, which determines the transactional records that a consumer receives. */
import { stratalog } from '@stratalog/proto'

/**
 * `committed`: records are delivered once their transaction commits, and never if it aborts. `uncommitted`: all
 * records, as they are written.
 */
export type Isolation = 'committed' | 'uncommitted'

export const ISOLATIONS: readonly Isolation[] = ['committed', 'uncommitted']

/** Returns the `isolation` field of a FetchStart message. `committed` is the default, and leaves it unset. */
export function isolationField(isolation: Isolation): Pick<stratalog.v1.FetchStart.$Properties, 'isolation'> {
  return isolation === 'committed' ? {} : { isolation: stratalog.v1.Isolation.ISOLATION_UNCOMMITTED }
}
