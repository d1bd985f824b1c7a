/** Types in a control record's key. Source: Kafka ControlRecordType. */
export const ControlRecordType = {
  abort: 0,
  commit: 1,
  leaderChange: 2,
  snapshotHeader: 3,
  snapshotFooter: 4,
  kraftVersion: 5,
  kraftVoters: 6,
  /** Stratalog's own, far above the numbers that Kafka assigns. */
  recordsDeleted: 10_000,
} as const
