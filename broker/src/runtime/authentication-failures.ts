/** Counts failed authentications by protocol and mechanism, for the metrics. */

/**
 * The label values. `tls` is the handshake on the client port, which precedes protocol detection. The mechanism `none`
 * means that required credentials were missing, and `unsupported` stands for any other name that a client sends.
 */
const MECHANISMS_BY_PROTOCOL: Readonly<Record<string, readonly string[]>> = {
  grpc: ['PLAIN', 'OAUTHBEARER', 'none'],
  http: ['PLAIN', 'OAUTHBEARER', 'none'],
  kafka: ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN', 'OAUTHBEARER', 'none', 'unsupported'],
  tls: ['certificate'],
  peer: ['certificate'],
}

export interface FailureCount {
  readonly protocol: string
  readonly mechanism: string
  count: number
}

export class AuthenticationFailures {
  /** All series exist from the start, because Prometheus sees no increase in the first sample of a series. */
  readonly #counts: readonly FailureCount[] = Object.entries(MECHANISMS_BY_PROTOCOL).flatMap(([protocol, mechanisms]) =>
    mechanisms.map((mechanism) => ({ protocol, mechanism, count: 0 })),
  )

  get counts(): readonly Readonly<FailureCount>[] {
    return this.#counts
  }

  /** @param mechanism may be chosen by the client. */
  record(protocol: string, mechanism: string): void {
    const label = MECHANISMS_BY_PROTOCOL[protocol]?.includes(mechanism) ? mechanism : 'unsupported'
    const series = this.#counts.find((each) => each.protocol === protocol && each.mechanism === label)
    if (series !== undefined) series.count++
  }
}
