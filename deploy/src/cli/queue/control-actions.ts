/** The subcommands of `stratalog queue` that pause a group, and change its rate limit and bindings (job filters). */

import { sendRequest } from '@stratalog/client'
import type { Queue, RateLimit } from '@stratalog/consumer'
import { pluralize, QueueAdminService } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { CommandError, usageError } from '../../diagnostics/command-error.ts'
import { confirm } from '../confirm.ts'
import { printDone } from '../output/printer.ts'
import { printWarning } from '../output/warning.ts'
import { type Binding, bindingText, controlsAsJson, rateLimitText, readControls } from './group-controls.ts'
import { type QueueOptions, queueExists, withExistingQueue, withQueue } from './open-queue.ts'

interface BindingOptions extends QueueOptions<'yes'> {
  readonly key?: readonly string[]
  readonly header?: readonly string[]
}

export async function pauseQueue(name: string, options: QueueOptions): Promise<void> {
  await withExistingQueue(name, options, async (queue) => {
    await warnOfNewGroup(queue, options)
    await queue.pause()
    await printChange(queue, options, 'is paused')
  })
}

export async function resumeQueue(name: string, options: QueueOptions): Promise<void> {
  await withExistingQueue(name, options, async (queue) => {
    await warnOfNewGroup(queue, options)
    await queue.resume()
    await printChange(queue, options, 'is resumed')
  })
}

export async function setRateLimit(name: string, limit: RateLimit | 'none', options: QueueOptions): Promise<void> {
  await withExistingQueue(name, options, async (queue) => {
    await warnOfNewGroup(queue, options)
    await queue.setRateLimit(limit === 'none' ? null : limit)
    await printChange(queue, options, limit === 'none' ? 'has no rate limit' : `is limited to ${rateLimitText(limit)}`)
  })
}

/** Adds bindings to a group. Creates the queue if it does not exist, so that they can be set before the first job. */
export async function addBinding(name: string, options: BindingOptions): Promise<void> {
  const added = bindingsOf(options)
  await withQueue(name, options, async (queue) => {
    const current = (await queueExists(queue)) ? await readBindings(queue, options) : []
    if (current.length === 0) await confirmNarrowing(queue, options)
    await setBindings(queue, options, [...without(current, added), ...added])
  })
}

/** Errors: `NOT_FOUND` if one of the given bindings does not exist in the group. */
export async function removeBinding(name: string, options: BindingOptions & { readonly all?: true }): Promise<void> {
  const removed = options.all ? null : bindingsOf(options)
  await withExistingQueue(name, options, async (queue) => {
    if (removed === null) return await setBindings(queue, options, [])
    const current = await readBindings(queue, options)
    const [unknown] = without(removed, current)
    if (unknown !== undefined) {
      const message = `${groupLabel(queue, options)} has no binding ${bindingText(unknown)}`
      throw new CommandError('NOT_FOUND', message, '`stratalog queue stats NAME` lists them')
    }
    const remainingBindings = without(current, removed)
    if (remainingBindings.length > 0) await confirmNarrowing(queue, options)
    await setBindings(queue, options, remainingBindings)
  })
}

/**
 * Warns if the group is unknown. Pausing or limiting a group before its first worker starts is allowed, so a misspelled
 * name would otherwise succeed silently.
 */
async function warnOfNewGroup({ client, name }: Queue<Buffer>, { group = name, output }: QueueOptions): Promise<void> {
  const { queues, errors } = await sendRequest(client, QueueAdminService.listQueues, {}, { retryTimeoutMs: 0 })
  const known = queues.find(({ queue }) => queue === name)?.groups.map((each) => each.group) ?? []
  if (errors.length > 0 || known.includes(group) || (group === name && known.length === 0)) return
  const message = `group ${group} has not used ${name} yet, so no running worker is affected, and all jobs will wait for it`
  const hint = `\`stratalog queue list\` shows the groups; \`${cli`group delete ${group}`}\` removes a new one`
  printWarning({ code: 'NEW_GROUP', message, hint }, output)
}

/**
 * Asks for confirmation before the bindings are narrowed, if the group has waiting jobs. Jobs that no longer match are
 * skipped permanently, even if the bindings are changed back.
 */
async function confirmNarrowing(queue: Queue<Buffer>, options: BindingOptions): Promise<void> {
  const { ready, delayed } = await queue.stats()
  if (ready + delayed === 0) return
  const waiting = `${groupLabel(queue, options)} has ${pluralize(ready + delayed, 'waiting job')}`
  const warning = `${waiting}; those that do not match the new bindings will be skipped permanently.`
  const declinedMessage = `the bindings were not changed: ${waiting}, and would skip those that do not match`
  await confirm({ warning, name: options.group ?? queue.name, declinedMessage }, options.yes === true)
}

/** Builds one binding for each key pattern, all with the same headers. */
function bindingsOf({ key: patterns = [], header = [] }: BindingOptions): Binding[] {
  if (patterns.includes('')) throw usageError('--key is empty', 'omit it to match any key')
  if (patterns.length === 0 && header.length === 0) {
    throw usageError('a binding needs --key or --header', "for example --key 'orders.#' or --header region=eu")
  }
  const headers = header.map((text) => {
    const [name = '', ...value] = text.split('=')
    if (name === '') throw usageError(`--header ${JSON.stringify(text)} has no name`, 'write it as --header region=eu')
    return { key: name, value: value.length === 0 ? null : Buffer.from(value.join('=')) }
  })
  if (new Set(headers.map((each) => each.key)).size < headers.length) {
    throw usageError('--header lists a header twice', 'add one binding for each of its values')
  }
  return [...new Set(patterns.length === 0 ? [''] : patterns)].map((keyPattern) => ({ keyPattern, headers }))
}

function without(bindings: readonly Binding[], others: readonly Binding[]): Binding[] {
  const texts = new Set(others.map(bindingText))
  return bindings.filter((each) => !texts.has(bindingText(each)))
}

async function readBindings(queue: Queue<Buffer>, { group }: QueueOptions): Promise<readonly Binding[]> {
  return (await readControls(queue, group)).bindings
}

async function setBindings(queue: Queue<Buffer>, options: QueueOptions, bindings: Binding[]): Promise<void> {
  const request = { queue: queue.name, group: options.group ?? queue.name, bindings: { bindings } }
  await sendRequest(queue.client, QueueAdminService.alterQueue, request)
  const text =
    bindings.length === 0 ? 'has no bindings and receives all jobs' : `has ${pluralize(bindings.length, 'binding')}`
  await printChange(queue, options, text)
}

async function printChange(queue: Queue<Buffer>, options: QueueOptions, text: string): Promise<void> {
  const { group = queue.name, output } = options
  const controls = controlsAsJson(await readControls(queue, group))
  printDone(`${groupLabel(queue, options)} ${text}`, { queue: queue.name, group, controls }, output)
}

function groupLabel({ name }: Queue<Buffer>, { group = name }: QueueOptions): string {
  return group === name ? name : `group ${group} of ${name}`
}
