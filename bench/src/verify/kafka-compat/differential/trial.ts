/**
 * Building blocks of the differential test, which compares Stratalog with Apache Kafka. A trial is a seeded random
 * sequence of steps that is run against both brokers.
 */
import { seededRandom } from '@stratalog/broker/testing'
import type { RequestTarget } from '../requests/request-case.ts'

export interface Step {
  /** The name of the request. */
  readonly api: string
  /** The step's random input. It is printed when the brokers differ, and is used to recognize known differences. */
  readonly input: object
  /** Returns the results that must be equal on both brokers. They exclude ids, times and error messages. */
  readonly run: (target: RequestTarget) => Promise<unknown>
}

/** Creates the steps of one trial. Trials share no topic or group, so one difference does not cause others. */
export type Trial = (choices: Choices) => Step[]

/** The seeded random choices of one trial. */
export class Choices {
  /** A name for the trial's topics and groups. No other trial uses it. */
  readonly name: string
  readonly #random: () => number

  constructor(family: string, seed: number) {
    this.name = `${family}-${seed}`
    this.#random = seededRandom(seed)
  }

  oneOf<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)]!
  }

  /** Returns `usual` four times out of five, so that most requests have at most one unusual field. */
  usualOrOneOf<Item>(usual: Item, unusual: readonly Item[]): Item {
    return this.#random() < 0.8 ? usual : this.oneOf(unusual)
  }

  /** An integer from `min` to `max`, inclusive. */
  between(min: number, max: number): number {
    return min + Math.floor(this.#random() * (max - min + 1))
  }

  arrayOf<Item>(min: number, max: number, create: () => Item): Item[] {
    return Array.from({ length: this.between(min, max) }, create)
  }
}
