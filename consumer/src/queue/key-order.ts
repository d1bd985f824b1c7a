/**
 * Orders the `put` calls for each job key, so that the jobs are enqueued in call order even if they take different
 * routes. A route is the path by which a job is sent, such as through the producer to one partition.
 *
 * The producer preserves order within a partition, so consecutive puts on such a route may be in flight together. Any
 * other put starts only when all earlier puts of its key have ended.
 */
import { onAbort } from '@stratalog/client'

/** Consecutive puts of a key that may be in flight together. */
interface Stage {
  readonly route: string | null
  /** Resolves when the stage before it has ended; null if there was none. */
  readonly start: Promise<void> | null
  readonly ended: PromiseWithResolvers<void>
  putCount: number
}

/** A put's place in the order of its key. */
export interface Turn {
  /** The put may be sent when this resolves; null = immediately. Never rejects. */
  readonly start: Promise<void> | null
  /** Must be called once, when the put has ended or was abandoned. */
  readonly end: () => void
}

export class KeyOrder {
  /** The last stage of each key that has puts in flight. */
  readonly #stages = new Map<string, Stage>()

  /**
   * Registers a put.
   * @param route equal for puts whose order the transport preserves; null if it preserves none.
   */
  registerPut(key: string, route: string | null): Turn {
    const last = this.#stages.get(key)
    const joinsLastStage = route !== null && last?.route === route && last.putCount > 0
    const stage = joinsLastStage
      ? last
      : { route, start: last?.ended.promise ?? null, ended: Promise.withResolvers<void>(), putCount: 0 }
    this.#stages.set(key, stage)
    stage.putCount++
    return { start: stage.start, end: () => this.#endPut(key, stage) }
  }

  /** Resolves when the puts of the key that are in flight now have ended; null if there are none. */
  whenPutsEnded(key: string): Promise<void> | null {
    return this.#stages.get(key)?.ended.promise ?? null
  }

  #endPut(key: string, stage: Stage): void {
    if (--stage.putCount > 0) return
    const finish = (): void => {
      if (this.#stages.get(key) === stage) this.#stages.delete(key)
      stage.ended.resolve()
    }
    // Finish only after the previous stage has ended. Otherwise, if all puts of this stage were abandoned while
    // waiting, later puts would overtake the previous stage.
    if (stage.start === null) finish()
    else void stage.start.then(finish)
  }
}

/**
 * Waits for `start`. Unlike `withAbort`, it takes the same number of microtasks with and without a signal, so the puts
 * of a stage resume in order.
 */
export function waitForTurn(start: Promise<void>, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const stopListening = onAbort(signal, reject)
    void start.then(() => {
      stopListening()
      resolve()
    })
  })
}
