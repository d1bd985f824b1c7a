/** Lets a request to a leader ride out an election or a transfer of the leadership. */
import { type Clock, sleepOn } from '../runtime/clock.ts'

const ELECTION_WAIT_MS = 4000
const ELECTION_POLL_MS = 100

/** Repeats `attempt` while it returns null, for as long as an election takes. */
export async function afterElection<Result>(
  clock: Clock,
  attempt: () => Promise<Result | null>,
): Promise<Result | null> {
  const deadlineMs = clock.monotonicMs() + ELECTION_WAIT_MS
  for (;;) {
    const result = await attempt()
    if (result !== null || clock.monotonicMs() >= deadlineMs) return result
    await sleepOn(clock, ELECTION_POLL_MS)
  }
}
