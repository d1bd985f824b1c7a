/** Seeded random numbers that are the same on every platform, and cheap to initialize for each fuzz input. */

/** Returns an integer in [0, below). */
export type Random = (below: number) => number

/** Creates a Mulberry32 generator (by Tommy Ettinger), which has 32 bits of state. */
export function seededRandom(seed: number): Random {
  let state = seed | 0
  return (below) => {
    state = (state + 0x6d2b_79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return Math.floor((((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32) * below)
  }
}

/** Creates the generator for one input. It does not depend on earlier inputs, so that any input can be replayed. */
export function randomForInput(seed: number, target: string, inputIndex: number): Random {
  let hash = 0x811c_9dc5
  for (const text of [String(seed), target, String(inputIndex)]) {
    for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x0100_0193)
    hash = Math.imul(hash ^ 0xff, 0x0100_0193)
  }
  return seededRandom(hash)
}
