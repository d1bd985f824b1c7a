/** Parses the isolation level of a Kafka request. */
const READ_UNCOMMITTED = 0
const READ_COMMITTED = 1

export function hasValidIsolation({ isolationLevel }: { readonly isolationLevel: number }): boolean {
  return isolationLevel === READ_UNCOMMITTED || isolationLevel === READ_COMMITTED
}

export function isolationOf({ isolationLevel }: { readonly isolationLevel: number }): 'committed' | 'uncommitted' {
  return isolationLevel === READ_COMMITTED ? 'committed' : 'uncommitted'
}
