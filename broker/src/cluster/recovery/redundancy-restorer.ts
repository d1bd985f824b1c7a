/**
 * Background work of the active controller: brings brokers whose replica of the metadata log was replaced back into its
 * Raft group. After a disaster recovery, it also restores replicas and controllers as brokers become available.
 */
import { isStratalogError } from '@stratalog/proto'
import type { ControllerClient } from '../../controller/controller-client.ts'
import { lacksRedundancy } from '../../controller/recovery/recovery-decisions.ts'
import type { Partition } from '../../partition/partition.ts'
import { replicaOfNode } from '../../replication/raft-ids.ts'
import type { BrokerContext } from '../broker-context.ts'
import { METADATA_GENERATION } from './peer-requests.ts'

const INTERVAL_MS = 1000

type Context = Pick<BrokerContext, 'clock' | 'logger' | 'requests'>

export interface RedundancyRestorerOptions {
  readonly controller: ControllerClient
  /** This broker's replica of the metadata log. */
  readonly metadataReplica: () => Partition
}

export class RedundancyRestorer {
  readonly #context: Context
  readonly #options: RedundancyRestorerOptions
  readonly #cancelTimer: () => void
  #isBusy = false

  constructor(context: Context, options: RedundancyRestorerOptions) {
    this.#context = context
    this.#options = options
    this.#cancelTimer = context.clock.every(INTERVAL_MS, () => void this.#runRound())
  }

  close(): void {
    this.#cancelTimer()
  }

  async #runRound(): Promise<void> {
    const { controller } = this.#options
    if (!controller.isLeader || this.#isBusy) return
    this.#reportGenerations()
    if (!lacksRedundancy(controller.image)) return
    this.#isBusy = true
    try {
      await controller.recover({ type: 'restore-redundancy' })
    } catch (err) {
      if (!isStratalogError(err)) throw err
      if (!err.retriable) this.#context.logger.warn({ err }, 'the replicas of lost brokers could not be replaced')
    } finally {
      this.#isBusy = false
    }
  }

  /** Sends each unresponsive member its generation, in case it still runs an earlier one. The next round retries. */
  #reportGenerations(): void {
    const { controller, metadataReplica } = this.#options
    for (const { nodeId, isLive } of metadataReplica().replicaStates()) {
      const { brokerId, generation } = replicaOfNode(nodeId)
      if (isLive || generation === 0) continue
      if (generation !== controller.image.brokers.get(brokerId)?.metadataGeneration) continue
      this.#context.requests.send(brokerId, METADATA_GENERATION, generation).catch((error: unknown) => {
        if (!isStratalogError(error)) throw error
      })
    }
  }
}
