/**
 * Chooses the writer of a table by rendezvous hashing. Brokers that know the same writers choose the same one, and when
 * a writer joins or leaves, only its own tables move.
 */
import { murmur2 } from '@stratalog/proto'

export interface Candidate {
  readonly name: string
  /** Whether the writer reports an error for this table. */
  readonly hasError: boolean
}

/** Prefers writers without an error. Returns null if there is no candidate. */
export function chooseOwner<Writer extends Candidate>(topicId: string, candidates: readonly Writer[]): Writer | null {
  const healthy = candidates.filter(({ hasError }) => !hasError)
  const eligible = healthy.length > 0 ? healthy : candidates
  if (eligible.length < 2) return eligible[0] ?? null
  const scored = eligible.map((writer) => ({ writer, score: murmur2(Buffer.from(`${topicId} ${writer.name}`)) }))
  return scored.reduce((best, each) =>
    each.score > best.score || (each.score === best.score && each.writer.name < best.writer.name) ? each : best,
  ).writer
}
