/** Runs users' regular expressions with a time limit, because one such as `^(a+)+$` can backtrack for years. */
import { Script } from 'node:vm'
import { shortText } from './short-text.ts'
import { StratalogError } from './stratalog-error.ts'

/** Longer than a broker allows its own schema threads, which then report the schema. */
const TIMEOUT_MS = 6000
/** A limit costs about 0.1 ms, so it is set only if a match may take more steps than this. */
const UNLIMITED_STEPS_MAX = 1e8
const ESCAPES_AND_CLASSES = /\\.|\[(?:\\.|[^\]\\])*\]|(?<=\()\?/gs
const TASK = Symbol.for('stratalog.boundedTask')

let script: Script | null = null

export class BoundedPattern {
  readonly #expression: RegExp
  readonly #timeoutMs: number
  /** Texts up to this length need no limit. */
  readonly safeLength: number

  constructor(expression: RegExp, timeoutMs: number = TIMEOUT_MS) {
    this.#timeoutMs = timeoutMs
    this.#expression = expression
    this.safeLength = safeLengthOf(expression.source)
  }

  /** Errors: those of {@link limit}. */
  test(text: string): boolean {
    return text.length <= this.safeLength ? this.#expression.test(text) : this.limit(() => this.#expression.test(text))
  }

  /** Runs a task that uses the pattern. Errors: INVALID_REQUEST if it takes too long. */
  limit<Result>(task: () => Result): Result {
    const scope = globalThis as { [TASK]?: (() => Result) | null }
    script ??= new Script(`globalThis[Symbol.for('${TASK.description}')]()`)
    scope[TASK] = task
    try {
      return script.runInThisContext({ timeout: this.#timeoutMs }) as Result
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error
      const text = `the pattern ${shortText(this.#expression.source, 100)} takes more than ${this.#timeoutMs / 1000} s for one value`
      const hint = 'Rewrite it so that a text can match in only one way, as in a+ instead of (a+)+.'
      throw new StratalogError('INVALID_REQUEST', text, { hint })
    } finally {
      scope[TASK] = null
    }
  }
}

/** Each repetition multiplies the steps by the text's length, and each alternative by 2. A repeated choice is exponential. */
function safeLengthOf(source: string): number {
  const shape = source.replace(ESCAPES_AND_CLASSES, 'x').replace(/\{\d+\}(?<!\)\{\d+\})/g, '')
  const countOf = (pattern: RegExp): number => shape.match(pattern)?.length ?? 0
  const choiceCount = countOf(/[|?]/g)
  const repeatCount = countOf(/[*+{]/g)
  // With a count, even the empty text can take as many steps as the pattern asks for.
  if (/\)[*+{]/.test(shape) && choiceCount + repeatCount > 1)
    return shape.includes('){') || choiceCount + repeatCount > 4 ? -1 : 8
  const degree = repeatCount + (/^\^[^|]*$/.test(shape) ? 0 : 1)
  return Math.floor((UNLIMITED_STEPS_MAX / 2 ** choiceCount) ** (1 / Math.max(1, degree)))
}
