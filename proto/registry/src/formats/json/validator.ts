/**
 * Validates values with `@cfworker/json-schema`, which matches patterns with JavaScript's backtracking engine.
 *
 * A single call of the library is fastest, but it compares numbers as doubles, and takes exponential time if several
 * branches refer to the same schema. Rounded numbers and schemas with references therefore use the StepwiseValidator.
 */
import { ValueError } from '../../values/value-error.ts'
import { type ExactCopies, withExactNumbers } from './exact-numbers.ts'
import { constraintsOf, LibrarySchemas } from './library-schema.ts'
import type { SchemaNode } from './schema-node.ts'
import { StepwiseValidator } from './stepwise-validator.ts'
import { errorOf, type Failure, failuresOf, mostSpecificFailures } from './validation-error.ts'

export class Validator {
  readonly #root: SchemaNode
  readonly #schemas = new LibrarySchemas({ constraints: constraintsOf })
  readonly #stepwise: StepwiseValidator
  readonly #isAlwaysStepwise: boolean

  /** Errors: ValueError if the schema has a constraint that cannot be checked. */
  constructor(root: SchemaNode, exactSources: ExactCopies) {
    this.#root = root
    this.#schemas.schemaOf(root)
    this.#stepwise = new StepwiseValidator(exactSources)
    this.#isAlwaysStepwise = this.#schemas.hasReferences || exactSources.size > 0
  }

  /**
   * Errors: ValueError.
   * @param value the result of `JSON.parse(text)`.
   */
  check(value: unknown, text: string): void {
    try {
      const failures = this.#failures(value, text)
      if (failures.length > 0) throw errorOf(failures)
    } catch (error) {
      if (error instanceof URIError) throw new ValueError('a property name is not valid Unicode')
      if (error instanceof RangeError) throw new ValueError('the value is too complex to validate')
      if (error instanceof SyntaxError) throw new ValueError('a pattern of the schema is too large to evaluate')
      throw error
    }
  }

  #failures(value: unknown, text: string): readonly Failure[] {
    const exact = withExactNumbers(value, text)
    if (this.#isAlwaysStepwise || exact !== value) return this.#stepwise.failures(this.#root, exact)
    const units = this.#schemas.validate(this.#root, value)
    return mostSpecificFailures(failuresOf(units, value, (unit) => this.#schemas.schemaAt(this.#root, unit)))
  }
}
