/** Resolves references within a schema and its dependencies. Nothing is ever fetched. */
import { isJsonObject, ownField } from '@stratalog/proto/exact-json'
import { DEFAULT_DRAFT, draftOf } from './keywords.ts'
import { pointerSegment, pointerSteps, SCHEMA_MAP_KEYWORDS } from './schema-node.ts'

/** A value in a document, with the context that is needed to interpret it. */
export interface Position {
  readonly value: unknown
  readonly location: string
  readonly resource: Resource
}

/** A document, or a part of one that has its own `$id`. */
interface Resource {
  readonly value: unknown
  readonly location: string
  readonly uri: string
  readonly draft: number
  readonly anchors: Map<string, Position>
}

/** The base of relative references in a schema without an `$id`. */
const DEFAULT_BASE = 'schema://registry/'
/** Keywords whose values are data, in which `$id` has no meaning. */
const DATA_KEYWORDS = new Set(['const', 'enum', 'default', 'examples'])
/** Keywords whose values have arbitrary names as their keys. */
const NAMING_KEYWORDS = new Set<string>([...SCHEMA_MAP_KEYWORDS, 'dependencies', 'definitions', '$defs'])
/** Stands in for the meta-schemas, which are not bundled. */
const META_SCHEMA = { type: ['object', 'boolean'] }

export class Documents {
  readonly root: Position
  readonly #byName = new Map<string, Resource>()
  readonly #byUri = new Map<string, Resource>()
  readonly #byValue = new Map<unknown, Resource>()

  constructor(root: unknown, dependencies: readonly { readonly name: string; readonly value: unknown }[]) {
    this.root = rootOf(this.#addResource(root, '#', DEFAULT_BASE, DEFAULT_DRAFT))
    this.#index(this.root)
    const { uri: base, draft } = this.root.resource
    for (const { name, value } of dependencies) {
      const uri = resolveUri(name, base) ?? resolveUri(name, DEFAULT_BASE) ?? DEFAULT_BASE
      const resource = this.#addResource(value, `${name}#`, uri, draft)
      this.#byName.set(name.replace(/#$/, ''), resource)
      if (!this.#byUri.has(uri)) this.#byUri.set(uri, resource)
      this.#index(rootOf(resource))
    }
  }

  /** Returns the position of a property or an element. Its value is undefined if there is none. */
  child(parent: Position, step: string | number): Position {
    const isContainer = typeof parent.value === 'object' && parent.value !== null
    const value = isContainer ? ownField(parent.value as Record<string, unknown>, String(step)) : undefined
    const resource = this.#byValue.get(value) ?? parent.resource
    return { value, location: `${parent.location}/${pointerSegment(step)}`, resource }
  }

  /** Returns the target of a `$ref`; null if there is none. */
  resolve(reference: string, from: Position): Position | null {
    const [address = '', ...rest] = reference.split('#')
    const fragment = rest.join('#')
    const resource = address === '' ? from.resource : this.#find(address, from.resource.uri)
    if (resource === undefined) return draftOf(address) === null ? null : { ...from, value: META_SCHEMA }
    if (fragment !== '' && !fragment.startsWith('/')) return resource.anchors.get(fragment) ?? null
    try {
      const target = pointerSteps(fragment).reduce((parent, step) => this.child(parent, step), rootOf(resource))
      return target.value === undefined ? null : target
    } catch (error) {
      if (error instanceof URIError) return null
      throw error
    }
  }

  /** Resolves `$dynamicRef` and `$recursiveRef`. Only the root schema can override their target. */
  resolveDynamic(reference: string, from: Position): Position | null {
    const target = this.resolve(reference, from)
    if (target === null) return null
    if (field(target, '$recursiveAnchor') === true && field(this.root, '$recursiveAnchor') === true) return this.root
    const anchor = field(target, '$dynamicAnchor')
    const override = typeof anchor === 'string' ? this.root.resource.anchors.get(anchor) : undefined
    return override !== undefined && field(override, '$dynamicAnchor') === anchor ? override : target
  }

  #find(address: string, base: string): Resource | undefined {
    return this.#byName.get(address) ?? this.#byUri.get(resolveUri(address, base) ?? '')
  }

  #addResource(value: unknown, location: string, base: string, inheritedDraft: number): Resource {
    const draft = draftOf(field({ value }, '$schema')) ?? inheritedDraft
    const uri = resolveUri(idOf(value, draft), base) ?? base
    const resource: Resource = { value, location, uri, draft, anchors: new Map() }
    if (!this.#byUri.has(uri)) this.#byUri.set(uri, resource)
    if (isJsonObject(value)) this.#byValue.set(value, resource)
    return resource
  }

  /** Registers identifiers and anchors, including those under unknown keywords, which references may point into. */
  #index(position: Position, hasNamesAsKeys = false): void {
    const { value } = position
    if (typeof value !== 'object' || value === null) return
    const scope = hasNamesAsKeys ? position : this.#register(position)
    for (const key of Object.keys(value)) {
      if (hasNamesAsKeys) this.#index(this.child(scope, key))
      else if (!DATA_KEYWORDS.has(key)) this.#index(this.child(scope, key), NAMING_KEYWORDS.has(key))
    }
  }

  #register(position: Position): Position {
    const { value, location, resource: outer } = position
    const [address, idFragment] = idOf(value, outer.draft).split('#')
    const isNewResource = address !== '' && outer.value !== value
    const scope = isNewResource ? rootOf(this.#addResource(value, location, outer.uri, outer.draft)) : position
    for (const anchor of [idFragment, field(scope, '$anchor'), field(scope, '$dynamicAnchor')]) {
      if (typeof anchor === 'string') scope.resource.anchors.set(anchor, scope)
    }
    return scope
  }
}

function rootOf(resource: Resource): Position {
  return { value: resource.value, location: resource.location, resource }
}

function field({ value }: { readonly value: unknown }, name: string): unknown {
  return isJsonObject(value) ? value[name] : undefined
}

function idOf(value: unknown, draft: number): string {
  const id = field({ value }, draft === 4 ? 'id' : '$id')
  return typeof id === 'string' ? id : ''
}

/** Returns the absolute URI without its fragment; null if it is invalid. */
function resolveUri(reference: string, base: string): string | null {
  return URL.parse(reference, base)?.href.replace(/#.*/, '') ?? null
}
