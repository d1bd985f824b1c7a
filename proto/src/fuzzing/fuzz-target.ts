/** The interface through which `npm run fuzz` drives a parser. */

/** A parser, with input that it must accept. */
export interface FuzzTarget {
  /** A unique name by which the target is selected, such as `records/batch`. */
  readonly name: string
  /** Returns valid inputs, which the fuzzer mutates. Called once in each process. */
  readonly samples: () => readonly Buffer[] | Promise<readonly Buffer[]>
  /** Parses the input as real callers do, and accesses all of the result. Must not retain the input. */
  readonly parse: (input: Buffer) => unknown
  /** Whether the error is the parser's own typed rejection of bad input. */
  readonly isRefusal: (error: unknown) => boolean
  /** Fixes the lengths and checksums of a mutated input, so that it passes those checks. May work in place. */
  readonly repair?: (input: Buffer) => Buffer
  /** The relative cost of parsing one input. A target with weight 10 gets a tenth as many inputs. Default 1. */
  readonly weight?: number
  /** Releases the resources that `parse` has created. */
  readonly close?: () => Promise<void>
}
