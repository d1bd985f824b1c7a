/**
 * Validates values with `@cfworker/json-schema`, unless the quick check accepts them.
 *
 * A single call of the library is fastest, but it compares numbers as doubles, and takes exponential time if several
 * branches refer to the same schema. Rounded numbers and schemas with references therefore use the StepwiseValidator.
 */
import { isStratalogError } from '@stratalog/proto'
import { BoundedPattern } from '@stratalog/proto/bounded-pattern'
import { ValueError } from '../../values/value-error.ts'
import { type ExactCopies, withExactNumbers } from './exact-numbers.ts'
import { constraintsOf, LibrarySchemas } from './library-schema.ts'
import { quickCheckOf } from './quick-check.ts'
import type { SchemaNode } from './schema-node.ts'
import { StepwiseValidator } from './stepwise-validator.ts'
import { errorOf, type Failure, failuresOf, mostSpecificFailures } from './validation-error.ts'

export class Validator {
  readonly #root: SchemaNode
  readonly #schemas = new LibrarySchemas({ constraints: constraintsOf })
  readonly #stepwise: StepwiseValidator
  readonly #isAlwaysStepwise: boolean
  /** Null if the schema has numbers that a double would round. */
  readonly #quickCheck: ((value: unknown) => boolean) | null
  /** The pattern that may take longest; null if there is none. */
  readonly #slowestPattern: BoundedPattern | null
  /** The length of the current value's text. */
  #textLength = 0
  /** If false, the current value may have properties that its text omits, which the library would see. */
  #isParsed = true

  /** Errors: ValueError if the schema has a constraint that cannot be checked. */
  constructor(root: SchemaNode, exactSources: ExactCopies) {
    this.#root = root
    this.#schemas.schemaOf(root)
    this.#stepwise = new StepwiseValidator(exactSources)
    this.#isAlwaysStepwise = this.#schemas.hasReferences || exactSources.size > 0
    const patterns = Array.from(this.#schemas.patterns, (source) => new BoundedPattern(new RegExp(source, 'u')))
    this.#slowestPattern = patterns.sort((a, b) => a.safeLength - b.safeLength)[0] ?? null
    const isValid = (node: SchemaNode, value: unknown): boolean =>
      this.#failures(node, this.#isParsed ? value : JSON.parse(JSON.stringify(value)), false).length === 0
    this.#quickCheck = exactSources.size > 0 ? null : quickCheckOf(root, isValid)
  }

  /**
   * Errors: ValueError.
   * @param isParsed whether `value` is the result of `JSON.parse(text)`, rather than the source of `text`.
   */
  check(value: unknown, text: string, isParsed = true): void {
    try {
      this.#textLength = text.length
      this.#isParsed = isParsed
      const exact = isParsed ? withExactNumbers(value, text) : value
      if (exact === value && this.#quickCheck?.(value) === true) return
      const failures = this.#failures(this.#root, isParsed ? exact : JSON.parse(text), exact !== value)
      if (failures.length > 0) throw errorOf(failures)
    } catch (error) {
      if (error instanceof URIError) throw new ValueError('a property name is not valid Unicode')
      if (error instanceof RangeError) throw new ValueError('the value is too complex to validate')
      if (error instanceof SyntaxError) throw new ValueError('a pattern of the schema is too large to evaluate')
      if (isStratalogError(error, 'INVALID_REQUEST')) throw new ValueError(error.message)
      throw error
    }
  }

  #failures(node: SchemaNode, value: unknown, hasDecimals: boolean): readonly Failure[] {
    const find = (): readonly Failure[] => {
      if (this.#isAlwaysStepwise || hasDecimals) return this.#stepwise.failures(node, value)
      const units = this.#schemas.validate(node, value)
      return mostSpecificFailures(failuresOf(units, value, (unit) => this.#schemas.schemaAt(node, unit)))
    }
    const pattern = this.#slowestPattern
    const lengthMax = typeof value === 'object' ? this.#textLength : String(value).length
    return pattern === null || lengthMax <= pattern.safeLength ? find() : pattern.limit(find)
  }
}
