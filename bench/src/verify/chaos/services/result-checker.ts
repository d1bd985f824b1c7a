/**
 * Checks the output of the `services` scenario, which processes numbered customer orders. Each order must have exactly
 * one result in every result topic, and the results of a key must have ascending order numbers.
 */

export interface Result {
  readonly topic: string
  readonly key: string
  /** The number of the customer order. */
  readonly order: number
  /** Name of the process that sent the result. */
  readonly by: string
  /** Whether the handler threw after sending the result, in which case the result must never be read. */
  readonly isDropped: boolean
}

export interface ResultVerdict {
  readonly valid: boolean
  readonly violations: readonly string[]
  readonly resultCount: number
  /** Number of processes that committed at least one result. */
  readonly serviceCount: number
}

const VIOLATIONS_SHOWN_MAX = 10

export class ResultChecker {
  readonly #topics: readonly string[]
  readonly #results = new Map<string, Result>()
  readonly #lastResultByKey = new Map<string, Result>()
  readonly #services = new Set<string>()
  readonly #violations: string[] = []
  #violationCount = 0

  /** @param topics the topics that get a result for each order */
  constructor(topics: readonly string[]) {
    this.#topics = topics
  }

  /** The results of a partition must be added in offset order. */
  add(result: Result): void {
    const { topic, key, order, by, isDropped } = result
    this.#services.add(by)
    if (isDropped) this.#recordViolation(`${describeResult(result)} is there, and its handler had failed`)
    const name = `${topic} ${order}`
    const first = this.#results.get(name)
    if (first === undefined) this.#results.set(name, result)
    else this.#recordViolation(`${describeResult(result)} is there twice, first by ${first.by}`)
    const last = this.#lastResultByKey.get(`${topic} ${key}`)
    if (last !== undefined && last.order > order)
      this.#recordViolation(`${describeResult(result)} comes after ${describeResult(last)}`)
    this.#lastResultByKey.set(`${topic} ${key}`, result)
  }

  /** @param orderCount number of orders written, numbered from 0 */
  finish(orderCount: number): ResultVerdict {
    for (const topic of this.#topics) {
      for (let order = 0; order < orderCount; order++) {
        if (!this.#results.has(`${topic} ${order}`)) this.#recordViolation(`${topic}: order ${order} has no result`)
      }
    }
    for (const result of this.#results.values()) {
      if (result.order >= orderCount)
        this.#recordViolation(`${describeResult(result)} is there, and there is no such order`)
    }
    const omittedCount = this.#violationCount - this.#violations.length
    return {
      valid: this.#violationCount === 0,
      violations: omittedCount === 0 ? this.#violations : [...this.#violations, `and ${omittedCount} more`],
      resultCount: this.#results.size,
      serviceCount: this.#services.size,
    }
  }

  #recordViolation(message: string): void {
    this.#violationCount++
    if (this.#violations.length < VIOLATIONS_SHOWN_MAX) this.#violations.push(message)
  }
}

function describeResult({ topic, order, by }: Result): string {
  return `${topic}: the result of order ${order} by ${by}`
}
