/**
 * The dialogs that change the rate limit and the bindings of a queue's consumer group. A binding is a filter on keys
 * and headers that selects the jobs which the group receives.
 */
import { parseDuration } from '@stratalog/proto/duration'
import type { Binding, RateLimit } from '@stratalog/proto/http-api'
import { callApi } from '../api/client.ts'
import { counted } from '../format/numbers.ts'
import { formatWithUnit } from '../format/setting-values.ts'
import {
  idlePreview,
  invalidInputPreview,
  lossPreview,
  openAction,
  openConfirmation,
  type Preview,
  useField,
} from './action.tsx'
import { type QueueTarget, queueCliArgs } from './queue-actions.tsx'

const PERIOD_MS_MAX = 86_400_000
const PERIOD_UNITS = [
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1000],
  ['ms', 1],
] as const

export function rateLimitText({ max, periodMs }: RateLimit): string {
  return `At most ${counted(max, 'delivery', 'deliveries')} per ${formatWithUnit(String(periodMs), 'ms')}, to all workers of the group together.`
}

/** Formats a period without rounding, in the syntax of the CLI. */
function periodText(periodMs: number): string {
  const [unit, unitMs] = PERIOD_UNITS.find(([, size]) => periodMs % size === 0)!
  return `${periodMs / unitMs}${unit}`
}

export function openRateLimit(target: QueueTarget, current: RateLimit | null): void {
  openAction(`Rate limit of ${target.group}`, () => {
    const { queue, group } = target
    const [max, maxField] = useField('Deliveries', String(current?.max ?? ''), { hint: 'Empty removes the limit.' })
    const [period, periodField] = useField('Period', periodText(current?.periodMs ?? 1000), {
      hint: 'Such as 1s, 5m or 1h.',
    })
    const periodMs = parseDuration(period.toLowerCase()) ?? 0
    const rateLimit = max.trim() === '' ? null : { max: Number(max), periodMs }
    const preview = async (): Promise<Preview> => {
      if (rateLimit === null) return { text: 'No rate limit.', isSubmitDisabled: current === null }
      if (!Number.isInteger(rateLimit.max) || rateLimit.max < 1)
        return invalidInputPreview('Deliveries must be an integer above 0.')
      if (periodMs < 1) return invalidInputPreview('The period must be a duration, such as 1s or 5m.')
      if (periodMs > PERIOD_MS_MAX) return invalidInputPreview('The period is at most 1d.')
      return { text: rateLimitText(rateLimit) }
    }
    return {
      previewKey: `${max} ${period}`,
      preview,
      cliArgs: queueCliArgs('rate-limit', target, [
        rateLimit === null ? 'none' : `${max.trim()}/${periodText(periodMs)}`,
      ]),
      submitLabel: 'Set rate limit',
      onSubmit: () => callApi('alterQueue', { queue, group }, { rateLimit }),
      fields: [maxField, periodField],
    }
  })
}

/** @param count the group's current number of bindings. */
export function openAddBinding(target: QueueTarget, count: number): void {
  openAction(`Add a binding to ${target.group}`, () => {
    const [key, keyField] = useField('Key pattern', '', {
      hint: 'orders.eu.* or orders.#: * is one word, # any number.',
    })
    const [headerText, headerField] = useField('Headers', '', { hint: 'Such as region=eu, tier=gold.' })
    const pairs = headerText
      .split(',')
      .filter((pair) => pair.trim() !== '')
      .map((pair): [string, string | null] => {
        const [name = '', ...value] = pair.split('=')
        return [name.trim(), value.length === 0 ? null : value.join('=').trim()]
      })
    const binding = { ...(key === '' ? {} : { key }), headers: Object.fromEntries(pairs) }
    const preview = async (): Promise<Preview> => {
      if (key === '' && pairs.length === 0) return idlePreview('Enter a key pattern, headers, or both.')
      if (pairs.some(([name]) => name === '')) return invalidInputPreview('Each header needs a name.')
      if (Object.keys(binding.headers).length < pairs.length) return invalidInputPreview('A header is listed twice.')
      if (count > 0) return { text: 'The group also receives the jobs that match this binding.' }
      return narrowingPreview('do not match', target)
    }
    return {
      previewKey: `${key} ${headerText}`,
      preview,
      cliArgs: queueCliArgs('bind', target, ...bindingCliArgs(binding)),
      submitLabel: 'Add binding',
      onSubmit: () => changeBindings(target, (bindings) => [...withoutBinding(bindings, binding), binding]),
      fields: [keyField, headerField],
    }
  })
}

/** @param count the group's current number of bindings. */
export function openRemoveBinding(target: QueueTarget, binding: Binding, count: number): void {
  const preview =
    count === 1
      ? { text: 'This is the last binding: without it the group receives all jobs.' }
      : narrowingPreview('match only this binding', target)
  openConfirmation(`Remove a binding of ${target.group}`, {
    preview,
    cliArgs: queueCliArgs('unbind', target, ...bindingCliArgs(binding)),
    submitLabel: 'Remove binding',
    onSubmit: () => changeBindings(target, (bindings) => withoutBinding(bindings, binding)),
  })
}

/**
 * Reads the group's current bindings, applies `change` and stores the result. The bindings are read again because the
 * request replaces all of them, and the dialog's copy may be stale.
 */
async function changeBindings(
  { queue, group }: QueueTarget,
  change: (bindings: readonly Binding[]) => Binding[],
): Promise<void> {
  const { controls } = await callApi('describeQueue', { queue, group })
  await callApi('alterQueue', { queue, group }, { bindings: change(controls.bindings) })
}

function withoutBinding(bindings: readonly Binding[], binding: Binding): Binding[] {
  const identity = JSON.stringify(bindingCliArgs(binding))
  return bindings.filter((each) => JSON.stringify(bindingCliArgs(each)) !== identity)
}

function bindingCliArgs({ key, headers = {} }: Binding): string[] {
  const pairs = Object.entries(headers).map(([name, value]) => (value === null ? name : `${name}=${value}`))
  return [...(key ? ['--key', key] : []), ...pairs.sort().flatMap((pair) => ['--header', pair])]
}

/** The preview for a change after which the group receives fewer jobs. */
function narrowingPreview(condition: string, { group }: QueueTarget): Preview {
  const text = `The group skips all jobs that ${condition}, including those that are waiting now. This cannot be undone.`
  return lossPreview(text, group)
}
