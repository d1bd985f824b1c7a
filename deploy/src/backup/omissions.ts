/** Fails a backup, a verification or a restore that lacks records or state, unless the user accepts that. */
import type { Omission } from '@stratalog/bucket'
import { CommandError } from '../diagnostics/command-error.ts'
import { summarizeProblems } from './backup-summary.ts'

/** Whether each part was requested. */
export type SelectedParts = Readonly<Record<NonNullable<Omission['part']>, boolean>>

export function inParts(omissions: readonly Omission[], parts: SelectedParts): Omission[] {
  return omissions.filter(({ part }) => part === undefined || parts[part])
}

/** Errors: INCOMPLETE if there are omissions. A backup of an earlier format is complete with all that it could hold. */
export function assertComplete(subject: string, all: readonly Omission[]): void {
  const omissions = all.filter(({ code }) => code !== 'OLD_BACKUP')
  if (omissions.length === 0) return
  const problems = summarizeProblems(omissions.map(({ message }) => message))
  const hint = `${omissions[0]!.hint.replace(/\.$/, '')}; or accept this with --allow-incomplete`
  throw new CommandError('INCOMPLETE', `${subject} is incomplete: ${problems}`, hint)
}
