/** Rejects schemas whose references would make the validation of a single value endless or exponential. */
import { shortText } from '@stratalog/proto'
import { SCHEMA_DEPTH_MAX } from '../../limits.ts'
import { invalidSchema } from '../format.ts'
import { inPlaceSubschemas, type SchemaNode } from './schema-node.ts'

/** Maximum number of schemas that apply to one value. A definition counts once for each path that leads to it. */
const EXPANDED_COUNT_MAX = 100_000
const TOO_DEEP = `references and combinations are nested more than ${SCHEMA_DEPTH_MAX} levels deep`

interface Expansion {
  readonly count: number
  readonly depth: number
}

/** Errors: INVALID_SCHEMA. */
export function checkReferenceChains(nodes: Iterable<SchemaNode>): void {
  /** Null while the node is being expanded. */
  const expansions = new Map<SchemaNode, Expansion | null>()
  const expand = (node: SchemaNode, level: number): Expansion => {
    const known = expansions.get(node)
    if (known === null) fail(node, 'a $ref cycle leads back here without descending into a property or an item')
    if (known !== undefined) return known
    if (level > SCHEMA_DEPTH_MAX) fail(node, TOO_DEEP)
    expansions.set(node, null)
    const expansion = { count: 1, depth: 0 }
    for (const subschema of inPlaceSubschemas(node)) {
      const { count, depth } = expand(subschema, level + 1)
      expansion.count += count
      expansion.depth = Math.max(expansion.depth, depth + 1)
    }
    if (expansion.depth > SCHEMA_DEPTH_MAX) fail(node, TOO_DEEP)
    if (expansion.count > EXPANDED_COUNT_MAX) fail(node, `more than ${EXPANDED_COUNT_MAX} schemas apply to one value`)
    expansions.set(node, expansion)
    return expansion
  }
  for (const node of nodes) expand(node, 0)
}

function fail(node: SchemaNode, reason: string): never {
  throw invalidSchema(`${shortText(node.location, 200)}: ${reason}`)
}
