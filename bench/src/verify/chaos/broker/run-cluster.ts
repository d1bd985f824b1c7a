/** What a fault-injection run needs of its cluster, however its brokers are started. */
import type { Client } from '@stratalog/client'

export interface RunCluster extends AsyncDisposable {
  readonly ids: readonly number[]
  readonly client: Client
  readonly bootstrap: string
  /** Descriptions of unexpected exits. */
  readonly unexpectedExits: readonly string[]
  dataDirOf(brokerId: number): string
  /** Ends all faults. */
  heal(): Promise<void>
  stop(): Promise<void>
  /** Keeps the data on disks that would disappear with the run. */
  preserveDiskContents?(): Promise<void>
}
