/** Messages between a fault-injection run and its broker processes, over Node's IPC channel. */
import type { DiskFaults, PowerLossReport } from '@stratalog/broker/testing'

/** The configuration of a broker process, passed as JSON in its only command-line argument. */
export interface BrokerSpec {
  /** Broker settings; see docs/config.md. */
  readonly settings: Readonly<Record<string, string>>
  /**
   * Directory that keeps deleted files, so that a power cut can undo unsynced deletions. If it is set, the disk loses
   * unsynced data at a power cut. If it is null, the disk loses nothing.
   */
  readonly deletedFilesDir: string | null
  readonly diskFaults: DiskFaults
}

export type BrokerCommand =
  | { readonly kind: 'disk'; readonly faults: DiskFaults }
  /** Cuts the power; the process then exits. */
  | { readonly kind: 'power-loss'; readonly seed: number }

export type BrokerMessage =
  | { readonly kind: 'ready' }
  | { readonly kind: 'failed'; readonly code: string; readonly message: string }
  /** The faults of the last `disk` command are in effect. */
  | { readonly kind: 'disk-set' }
  | { readonly kind: 'power-lost'; readonly report: PowerLossReport }
