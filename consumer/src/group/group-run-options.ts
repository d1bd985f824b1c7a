/** The options of `consumer.run`, which combine the options of `subscribe` and of the subscription's `run`. */
import { checkOptions } from '@stratalog/proto'
import { RUN_OPTIONS, type RunOptions, resolveRunOptions, type TransactionalRunOptions } from './run/run-options.ts'
import { SUBSCRIBE_OPTIONS, type SubscribeOptions } from './subscribe-options.ts'

export type GroupRunOptions<K, V> = SubscribeOptions &
  (RunOptions<K, V> | TransactionalRunOptions<K, V, unknown, unknown>)

/**
 * Splits the options, and validates the `run` options before the group is joined.
 * Errors: INVALID_CONFIG naming the option.
 */
export function splitGroupRunOptions<K, V>(
  options: GroupRunOptions<K, V>,
): { readonly subscribe: SubscribeOptions; readonly run: RunOptions<K, V> } {
  checkOptions('consumer.run', options, { ...SUBSCRIBE_OPTIONS, ...RUN_OPTIONS })
  const isRunOption = ([name]: readonly [string, unknown]): boolean => Object.hasOwn(RUN_OPTIONS, name)
  const entries = Object.entries(options)
  const subscribe = Object.fromEntries(entries.filter((entry) => !isRunOption(entry))) as unknown as SubscribeOptions
  const run = Object.fromEntries(entries.filter(isRunOption)) as unknown as RunOptions<K, V>
  resolveRunOptions(run)
  return { subscribe, run }
}
