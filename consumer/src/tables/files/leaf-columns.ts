/** Finds the columns that a Parquet schema stores, with their levels. */
import type { LeafPosition } from '../../replay/columnar/parquet-column.ts'
import type { SchemaElement } from '../../replay/columnar/parquet-schema.ts'

export interface SchemaNode {
  readonly element: SchemaElement
  /** Has the levels at which the node is present. */
  readonly position: LeafPosition
  readonly children: readonly SchemaNode[]
}

/** @param schema in depth-first order, beginning with the root. */
export function schemaTreeOf(schema: readonly SchemaElement[]): SchemaNode {
  let next = 1
  const nodeOf = (element: SchemaElement, position: LeafPosition): SchemaNode => {
    const children = Array.from({ length: element.num_children ?? 0 }, () => {
      const child = schema[next++]!
      return nodeOf(child, {
        path: [...position.path, child.name],
        definitionMax: position.definitionMax + Number(child.repetition_type !== 'REQUIRED'),
        repetitionMax: position.repetitionMax + Number(child.repetition_type === 'REPEATED'),
      })
    })
    return { element, position, children }
  }
  return nodeOf(schema[0]!, { path: [], definitionMax: 0, repetitionMax: 0 })
}

/** In the order of a row group's chunks. */
export function leafColumnsOf({ children }: SchemaNode): SchemaNode[] {
  return children.flatMap((child) => (child.element.type === undefined ? leafColumnsOf(child) : child))
}
