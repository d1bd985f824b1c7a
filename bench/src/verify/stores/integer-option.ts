/** Parses the integer options of the suites' commands. */
import { InvalidArgumentError } from 'commander'

export function integerFrom(min: number): (text: string) => number {
  return (text) => {
    if (!/^\d+$/.test(text) || Number(text) < min)
      throw new InvalidArgumentError(`must be an integer of at least ${min}`)
    return Number(text)
  }
}
