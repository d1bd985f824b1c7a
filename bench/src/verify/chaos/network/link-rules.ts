/**
 * Network faults between brokers. A fault applies a rule to one link.
 *
 * A link has one direction: it carries the bytes that broker `from` sends to broker `to`, on any connection. A rule
 * does not affect the opposite direction. That is harsher than a real network, where TCP stalls in both directions.
 */

export interface LinkRule {
  /** Nothing is delivered. Data sent in the meantime is delivered when the rule is removed. */
  readonly isCut?: boolean
  /** New connections are refused and existing ones reset. */
  readonly isRefused?: boolean
  /** Delay of each chunk of data, ms. Order is preserved. */
  readonly delayMs?: number
  /** Largest random addition to `delayMs`, ms. */
  readonly jitterMs?: number
  /** Probability that a chunk is delayed by `stallMs`, as if it were retransmitted. */
  readonly stallChance?: number
  readonly stallMs?: number
  /** Probability that a chunk triggers a connection reset. */
  readonly resetChance?: number
}

export interface LinkFault {
  readonly from: number
  readonly to: number
  readonly rule: LinkRule
}

/** Applies the rule in both directions between each broker of `sideA` and each broker of `sideB`. */
export function faultsBetween(sideA: readonly number[], sideB: readonly number[], rule: LinkRule): LinkFault[] {
  return sideA.flatMap((a) => sideB.filter((b) => b !== a).flatMap((b) => [fault(a, b, rule), fault(b, a, rule)]))
}

/** Applies the rule in both directions between the broker and all other brokers. */
export function isolationFaults(broker: number, all: readonly number[], rule: LinkRule): LinkFault[] {
  return faultsBetween(
    [broker],
    all.filter((other) => other !== broker),
    rule,
  )
}

/** Applies the rule to all links that lead to the broker (`in`), or to all links that lead from it (`out`). */
export function oneWayFaults(
  broker: number,
  all: readonly number[],
  direction: 'in' | 'out',
  rule: LinkRule,
): LinkFault[] {
  return all
    .filter((other) => other !== broker)
    .map((other) => (direction === 'out' ? fault(broker, other, rule) : fault(other, broker, rule)))
}

/**
 * Cuts links so that each broker reaches a different majority, made up of its neighbours on a ring. With three brokers,
 * one link is cut: two brokers cannot reach each other, and the third reaches both.
 */
export function majoritiesRing(ring: readonly number[], rule: LinkRule): LinkFault[] {
  const count = ring.length
  if (count <= 3) return faultsBetween([ring[0]!], [ring[1]!], rule)
  const reach = Math.floor(count / 4)
  return ring.flatMap((from, fromIndex) =>
    ring.flatMap((to, toIndex) => {
      const distance = Math.min((fromIndex - toIndex + count) % count, (toIndex - fromIndex + count) % count)
      return distance > reach ? [fault(from, to, rule)] : []
    }),
  )
}

function fault(from: number, to: number, rule: LinkRule): LinkFault {
  return { from, to, rule }
}
