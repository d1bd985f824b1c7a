/** The error for a value or payload that does not match its schema. */
import { shortText } from '../short-text.ts'

/** Names the field and the reason. Callers convert it to the StratalogError that fits their operation. */
export class ValueError extends Error {
  override readonly name: string = 'ValueError'
  /** Describes the defect without naming the field, such as `expected a string, got 5`. */
  readonly reason: string
  /** Field names, map keys and list indexes, outermost first; empty for the whole value. */
  readonly path: (string | number)[]

  constructor(reason: string, path: readonly (string | number)[] = []) {
    super(describe(reason, path))
    this.reason = reason
    this.path = [...path]
  }

  /** The path as text, such as `items[2].price`; empty for the whole value. */
  get field(): string {
    return pathText(this.path)
  }

  /** Adds the enclosing field or index to a ValueError, and returns any other error unchanged. */
  static within(step: string | number, error: unknown): unknown {
    if (!(error instanceof ValueError)) return error
    error.path.unshift(step)
    error.message = describe(error.reason, error.path)
    return error
  }
}

function describe(reason: string, path: readonly (string | number)[]): string {
  return path.length === 0 ? reason : `field ${pathText(path)}: ${reason}`
}

function pathText(path: readonly (string | number)[]): string {
  const text = path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`)).join('')
  return shortText(text.replace(/^\./, ''), 200)
}
