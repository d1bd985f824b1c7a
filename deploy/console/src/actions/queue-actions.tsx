/** The dialogs that pause a queue, and that remove, cancel or redrive its jobs. */
import type { Topic } from '@stratalog/proto/http-api'
import { ApiResponseError, callApi } from '../api/client.ts'
import type { CommandWords } from '../format/command-line.ts'
import { counted } from '../format/numbers.ts'
import { printableText } from '../format/printable-text.ts'
import { toSentence } from '../parts/section.tsx'
import { openConfirmation } from './action.tsx'
import { IncompleteChange } from './change-failure.tsx'

/** The queue and the group that an action applies to. */
export interface QueueTarget {
  readonly queue: string
  readonly group: string
  /** The queue's topic, with the user's permissions; null until it is loaded. */
  readonly topic: Topic | null
}

/** The most dead letters that the broker moves back to the queue in one request. */
const REDRIVE_COUNT_MAX = 1000

const GONE = 'dead letter was retried or removed'

function assertInTime(isDone: boolean, reason: string): void {
  if (!isDone) throw new IncompleteChange(`Too late: the ${reason} meanwhile.`)
}

export function deadLetterTopicOf(queue: string): string {
  return `${queue}.dead`
}

/** Builds the CLI arguments of a `queue` subcommand for this queue and group. */
export function queueCliArgs(command: string, { queue, group }: QueueTarget, ...more: CommandWords): CommandWords {
  return ['queue', command, [queue], ...more, ...(group === queue ? [] : ['--group', group])]
}

export function continuingText(otherGroups: readonly string[]): string {
  return otherGroups.length === 0 ? '' : ` Other groups are not affected: ${otherGroups.join(', ')}.`
}

export function openPause(target: QueueTarget, paused: boolean, otherGroups: readonly string[]): void {
  const { queue, group } = target
  const button = paused ? 'Pause' : 'Resume'
  const text = paused
    ? `The workers of ${group} receive no more jobs, and can finish those that they hold. Jobs can still be put.${continuingText(otherGroups)}`
    : `The workers of ${group} receive jobs again.`
  openConfirmation(`${button} ${queue}`, {
    preview: { text },
    cliArgs: queueCliArgs(button.toLowerCase(), target),
    submitLabel: button,
    onSubmit: () => callApi('alterQueue', { queue, group }, { paused }),
  })
}

export function openRemoveJob(target: QueueTarget, id: string, isTaken: boolean): void {
  const { queue, group } = target
  const lockWarning = isTaken ? ' Its worker loses the lock.' : ''
  const text = `Removes the job for the group ${group}, without a dead letter.${lockWarning} This cannot be undone.`
  openConfirmation(`Remove job ${id}`, {
    preview: { text, tone: 'bad', confirm: id },
    cliArgs: queueCliArgs('remove', target, [id]),
    submitLabel: 'Remove job',
    onSubmit: async () => assertInTime((await callApi('removeJob', { queue, group, id })).removed, 'job has finished'),
  })
}

export function openCancel(queue: string, id: string, noun: 'schedule' | 'delayed job'): void {
  const text = `The ${noun} puts no more jobs, for any group. This cannot be undone.`
  openConfirmation(`Cancel ${noun} ${printableText(id)}`, {
    // The user types the queue name, because an id can be long or contain characters that cannot be typed.
    preview: { text, tone: 'bad', confirm: queue },
    cliArgs: ['queue', 'remove', [queue, id]],
    submitLabel: `Cancel ${noun}`,
    onSubmit: async () =>
      assertInTime(
        (await callApi('cancelJob', { queue, job: id })).cancelled,
        `${noun} has become due, or was cancelled`,
      ),
  })
}

export function openRemoveDeadLetter(queue: string, id: string): void {
  openConfirmation(`Remove dead letter ${id}`, {
    preview: { text: 'The job can no longer be retried. This cannot be undone.', tone: 'bad', confirm: id },
    cliArgs: ['queue', 'remove', [queue, id], '--dead'],
    submitLabel: 'Remove dead letter',
    onSubmit: async () =>
      assertInTime((await callApi('removeJob', { queue: deadLetterTopicOf(queue), id })).removed, GONE),
  })
}

export function openRetry(queue: string, id: string): void {
  openConfirmation(`Retry dead letter ${id}`, {
    preview: { text: `Moves the job back to ${queue}, for the group in which it failed. Its attempts start again.` },
    cliArgs: ['queue', 'retry-dead', [queue, id]],
    submitLabel: 'Retry',
    onSubmit: async () =>
      assertInTime((await callApi('redriveJobs', { queue }, { ids: [id] })).redrivenCount > 0, GONE),
  })
}

export function openRetryAll(queue: string, count: number): void {
  // Stop after `count` jobs. Redriven jobs may fail again meanwhile, so the dead letters might never run out.
  let movedCount = 0
  const act = async (): Promise<void> => {
    const fail = (reason: string): never => {
      throw new IncompleteChange(`${movedCount} of ${count} moved. ${toSentence(reason)}`)
    }
    while (movedCount < count) {
      const request = { count: Math.min(count - movedCount, REDRIVE_COUNT_MAX) }
      const { redrivenCount } = await callApi('redriveJobs', { queue }, request).catch((error: unknown) =>
        fail(error instanceof ApiResponseError ? error.message : 'No response: more may have moved'),
      )
      if (redrivenCount === 0) fail('The others were retried or removed meanwhile')
      movedCount += redrivenCount
    }
  }
  openConfirmation(`Retry all dead letters of ${queue}`, {
    preview: { text: `Moves ${counted(count, 'job')} back to ${queue}, each for the group in which it failed.` },
    cliArgs: ['queue', 'retry-dead', [queue]],
    submitLabel: 'Retry all',
    onSubmit: act,
  })
}
