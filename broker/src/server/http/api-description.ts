/**
 * The API operations, loaded from the OpenAPI description. The same document is served to clients, validates parameters
 * and bodies, and is the source of the handler types.
 */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { type Schema, validate } from '@cfworker/json-schema'
import { nearestName, type StratalogError } from '@stratalog/proto'
import { invalidField } from '../../service/invalid-field.ts'

interface Parameter {
  readonly name: string
  readonly in: 'path' | 'query' | 'header'
  readonly required?: boolean
  readonly schema: Schema
}

interface Content {
  readonly content?: { readonly 'application/json'?: { readonly schema: Schema } }
}

interface DescribedOperation {
  readonly operationId: string
  readonly tags: readonly string[]
  /** Empty if the operation requires no authentication. */
  readonly security?: readonly object[]
  readonly parameters: ReadonlyArray<Parameter | { readonly $ref: string }>
  readonly requestBody?: Content
  /**
   * The handler reads and validates the body itself, because it needs the raw text or the body is too large for generic
   * validation.
   */
  readonly 'x-own-body'?: boolean
  readonly responses: Readonly<Record<string, Content>>
}

interface Description {
  readonly paths: Readonly<Record<string, Readonly<Record<string, DescribedOperation>>>>
  readonly components: {
    readonly parameters: Readonly<Record<string, Parameter>>
    readonly schemas: Readonly<Record<string, Schema>>
  }
}

/** Schemas by their `$ref`. */
type Schemas = Record<string, Schema>

export class ApiDescription {
  readonly json: string
  readonly operations: readonly Operation[]

  constructor() {
    const path = fileURLToPath(import.meta.resolve('@stratalog/proto/schema/openapi.json'))
    this.json = readFileSync(path, 'utf8')
    const { paths, components } = JSON.parse(this.json) as Description
    const schemas = Object.fromEntries(
      Object.entries(components.schemas).map(([name, schema]) => [`#/components/schemas/${name}`, schema]),
    )
    this.operations = Object.entries(paths).flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, operation]) => {
        const parameters = operation.parameters.map((each) =>
          '$ref' in each ? components.parameters[each.$ref.split('/').at(-1)!]! : each,
        )
        return new Operation(method.toUpperCase(), path, { ...operation, parameters }, schemas)
      }),
    )
  }
}

export class Operation {
  readonly id: string
  /** The part of the API that the operation belongs to, such as `records`. It is the operation's first OpenAPI tag. */
  readonly area: string
  /** Whether the operation requires no authentication. */
  readonly isPublic: boolean
  readonly method: string
  /** Path template, with parameters in braces. */
  readonly path: string
  /** Status of a successful response. */
  readonly status: number
  readonly #parameters: ReadonlyMap<string, Parameter>
  readonly #bodySchema: Schema | null
  readonly #schemas: Schemas

  constructor(
    method: string,
    path: string,
    operation: Omit<DescribedOperation, 'parameters'> & { readonly parameters: readonly Parameter[] },
    schemas: Schemas,
  ) {
    this.id = operation.operationId
    this.area = operation.tags[0] ?? ''
    this.isPublic = operation.security?.length === 0
    this.method = method
    this.path = path
    this.status = Number(Object.keys(operation.responses)[0])
    this.#parameters = new Map(operation.parameters.map((each) => [each.name, each]))
    const { requestBody, 'x-own-body': handlerReadsBody = false } = operation
    this.#bodySchema = handlerReadsBody ? null : (requestBody?.content?.['application/json']?.schema ?? null)
    this.#schemas = schemas
  }

  /** Whether the server reads and validates a JSON body before it calls the handler. */
  get hasBody(): boolean {
    return this.#bodySchema !== null
  }

  /**
   * Returns typed parameters, with defaults for missing ones. A repeated parameter becomes an array of strings. Errors:
   * INVALID_REQUEST.
   */
  readParameters(path: Readonly<Record<string, string | undefined>>, query: URLSearchParams): Record<string, unknown> {
    const values: Record<string, unknown> = {}
    for (const [name, text] of Object.entries(path))
      values[name] = this.#parseParameter(this.#parameters.get(name)!, text ?? '')
    for (const [name, text] of query) {
      const parameter = this.#parameters.get(name)
      if (parameter?.in !== 'query') throw this.#unknownParameter(name)
      if (parameter.schema.type === 'array') {
        values[name] ??= query.getAll(name)
        continue
      }
      if (Object.hasOwn(values, name)) throw invalidField(name, `${name} is given twice`)
      values[name] = this.#parseParameter(parameter, text)
    }
    for (const { name, required, schema } of this.#parameters.values()) {
      if (Object.hasOwn(values, name)) continue
      if (required) throw invalidField(name, `the parameter ${name} is missing`)
      if (schema.default !== undefined) values[name] = schema.default
    }
    return values
  }

  /** Errors: INVALID_REQUEST, which names the field. */
  checkBody(body: unknown): void {
    const violation = this.#bodySchema === null ? null : this.#findViolation(body, this.#bodySchema)
    if (violation === null) return
    const { field, text } = violation
    throw invalidField(field, `${field === '' ? 'the body' : field}: ${text}`)
  }

  #parseParameter({ name, schema }: Parameter, text: string): unknown {
    const value = typedValue(schema, text)
    const violation = this.#findViolation(value, schema)
    if (violation === null) return value
    throw invalidField(name, `${name} is ${JSON.stringify(text)}: ${violation.text}`)
  }

  #findViolation(value: unknown, schema: Schema): { readonly field: string; readonly text: string } | null {
    // Report the last error, because it concerns the innermost value. That a value might also be null helps nobody.
    const { errors } = validate(value, schema, '2020-12', this.#schemas, true)
    const violation = errors.findLast(({ error }) => !error.endsWith('Expected "null".')) ?? errors.at(-1)
    if (violation === undefined) return null
    const field = violation.instanceLocation.replace(/^#\/?/, '').replaceAll('/', '.')
    // The validator reports an unknown field with the keyword `false`.
    if (violation.keyword === 'false') return { field, text: 'there is no such field' }
    return {
      field,
      text: violation.error.replace(
        /^Instance type "(\w+)" is invalid\. Expected (.*)\.$/,
        'its type must be $2, not $1',
      ),
    }
  }

  #unknownParameter(name: string): StratalogError {
    const known = [...this.#parameters.values()].filter((each) => each.in === 'query').map((each) => each.name)
    const suggestion = name === 'ifVersion' ? 'the header if-match' : nearestName(name, known)
    const knownParametersText = known.length === 0 ? 'this request has none' : `there are ${known.join(', ')}`
    const advice = suggestion === null ? knownParametersText : `did you mean ${suggestion}?`
    return invalidField(name, `there is no parameter ${JSON.stringify(name)}; ${advice}`)
  }
}

/** Converts text to the schema's type. Text of another type is returned unchanged, so that validation rejects it. */
function typedValue({ type }: Schema, text: string): unknown {
  if (type === 'integer' && /^-?\d{1,16}$/.test(text)) return Number(text)
  if (type === 'boolean' && /^(true|false)$/.test(text)) return text === 'true'
  return text
}
