/**
 * Changes the controls of a queue's worker group: pause, rate limit and bindings (job filters). Also applies the
 * declared controls, which are those passed as options to `createQueue`.
 */
import { QueueAdminService } from '@stratalog/proto'
import { type ControlChange, controlsOf, type QueueControls } from './control-options.ts'
import { isQueueMissing, type QueueCalls } from './queue-calls.ts'
import type { QueueSetup } from './queue-setup.ts'

export class GroupControls {
  readonly #calls: QueueCalls
  readonly #setup: QueueSetup
  readonly #target: { readonly queue: string; readonly group: string }
  #declared: ControlChange
  /** The topic to which the declared controls were applied. */
  #appliedTopicId: string | null = null

  constructor(calls: QueueCalls, setup: QueueSetup, queue: string, group: string, declared: ControlChange) {
    this.#calls = calls
    this.#setup = setup
    this.#target = { queue, group }
    this.#declared = declared
  }

  /** Creates the queue if necessary, so that a group can be paused or bound before the first job. */
  async change(change: ControlChange, signal: AbortSignal | undefined): Promise<QueueControls> {
    const alter = () => this.#calls.call(QueueAdminService.alterQueue, { ...this.#target, ...change }, signal)
    await this.#setup.ensure({ signal })
    const { controls } = await alter().catch(async (error: unknown) => {
      if (!isQueueMissing(error)) throw error
      await this.#setup.ensure({ signal, forceRefresh: true })
      return await alter()
    })
    // Update the declared controls, so that applying them later does not undo this change.
    const { rateLimit, bindings } = this.#declared
    this.#declared = {
      ...(rateLimit && { rateLimit: change.rateLimit ?? rateLimit }),
      ...(bindings && { bindings: change.bindings ?? bindings }),
    }
    return controlsOf(controls)
  }

  /**
   * Applies the controls from `createQueue`. This happens only once per topic id, so that a reconnecting worker does
   * not undo an operator's change.
   */
  async applyInitialControls(topicId: string, signal: AbortSignal): Promise<void> {
    if (Object.keys(this.#declared).length === 0 || topicId === this.#appliedTopicId) return
    await this.#calls.call(QueueAdminService.alterQueue, { ...this.#target, ...this.#declared }, signal)
    this.#appliedTopicId = topicId
  }
}
