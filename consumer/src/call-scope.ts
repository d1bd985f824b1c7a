/**
 * Detects whether the application calls `close` from the code that is processing a record. In that case `close` must
 * not wait for that processing to finish, or it would deadlock.
 *
 * Handlers and hooks are identified by their async context. The body of a `for await` loop has no context of its own,
 * so it is identified by finding its enclosing function on the synchronous or asynchronous call stack.
 */
import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks'
import { runInBackground } from '@stratalog/client/background'

/** One call of a handler or hook. Nested calls form a chain through `outer`. */
interface Frame {
  readonly scope: object
  readonly isFinished: () => boolean
  readonly outer: Frame | undefined
}

/** Methods of V8's call sites, declared here because some versions of Node's types lack them. */
interface CallSite {
  getFileName(): string | null | undefined
  getFunctionName(): string | null
  getEnclosingLineNumber?(): number
  getEnclosingColumnNumber?(): number
}

const frames = new AsyncLocalStorage<Frame>()
const STACK_DEPTH_MAX = 50

/**
 * Runs a handler or hook in an async context that {@link isCalledWithin} can detect.
 * @param scope the subscription that the handler or hook belongs to.
 * @param isFinished returns whether the handler or hook has finished.
 */
function callWithin<T>(scope: object, isFinished: () => boolean, work: () => T): T {
  return frames.run({ scope, isFinished, outer: frames.getStore() }, work)
}

/**
 * Returns a function that runs handlers like {@link callWithin}. Each starts in the async context of this call, so that
 * what one handler stores in an AsyncLocalStorage does not reach the next.
 */
export function handlerCaller(scope: object): <T>(isFinished: () => boolean, work: () => T) => T {
  const origin = runInBackground(() => new AsyncResource('stratalog:run'))
  return (isFinished, work) =>
    origin.runInAsyncScope(callWithin<ReturnType<typeof work>>, null, scope, isFinished, work)
}

/** Wraps a hook so that calls made from it can be detected. */
export function scopedHook<Args extends unknown[]>(
  scope: object,
  hook: ((...args: Args) => void | Promise<void>) | undefined,
): ((...args: Args) => Promise<void>) | undefined {
  if (hook === undefined) return undefined
  return async (...args) => {
    let isFinished = false
    const hasEnded = (): boolean => isFinished
    try {
      await callWithin(scope, hasEnded, () => hook(...args))
    } finally {
      isFinished = true
    }
  }
}

/** Whether the caller runs in the async context of an unfinished handler or hook of this subscription. */
export function isCalledWithin(scope: object): boolean {
  for (let frame = frames.getStore(); frame !== undefined; frame = frame.outer) {
    if (frame.scope === scope && !frame.isFinished()) return true
  }
  return false
}

/** Returns the source location of the function that called `callee`; null if the engine does not provide it. */
export function callerOf(callee: (...args: never[]) => unknown): string | null {
  return callersOf(callee, 1)[0] ?? null
}

/** Returns the source locations of up to `depth` functions on the call stack of `callee`, including async callers. */
export function callersOf(callee: (...args: never[]) => unknown, depth: number = STACK_DEPTH_MAX): string[] {
  const { prepareStackTrace, stackTraceLimit } = Error
  const holder: { stack?: unknown } = {}
  try {
    Error.stackTraceLimit = depth
    Error.prepareStackTrace = (_error, sites) => sites
    Error.captureStackTrace(holder, callee)
    return Array.isArray(holder.stack) ? holder.stack.map(sourceLocationOf) : []
  } finally {
    Error.stackTraceLimit = stackTraceLimit
    Error.prepareStackTrace = prepareStackTrace
  }
}

/**
 * Deno and Bun do not report where a function starts, so functions of one name in one file are confused there. Then
 * `close` does not wait for the record in progress, which is delivered again.
 */
function sourceLocationOf(site: CallSite): string {
  const start = `${site.getEnclosingLineNumber?.()}:${site.getEnclosingColumnNumber?.()}`
  return `${site.getFileName()}:${start} ${site.getFunctionName() ?? ''}`
}
