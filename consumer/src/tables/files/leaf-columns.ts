/** Finds the columns that a Parquet schema stores, with their levels. */
import type { LeafPosition } from '../../replay/columnar/parquet-column.ts'
import type { SchemaElement } from '../../replay/columnar/parquet-schema.ts'

export interface LeafColumn {
  readonly element: SchemaElement
  readonly position: LeafPosition
}

/** @param schema in depth-first order, beginning with the root. */
export function leafColumnsOf(schema: readonly SchemaElement[]): LeafColumn[] {
  const leaves: LeafColumn[] = []
  let next = 1
  const visitChildren = ({ num_children = 0 }: SchemaElement, parent: LeafPosition): void => {
    for (let count = 0; count < num_children; count++) {
      const element = schema[next++]!
      const position = {
        path: [...parent.path, element.name],
        definitionMax: parent.definitionMax + Number(element.repetition_type !== 'REQUIRED'),
        repetitionMax: parent.repetitionMax + Number(element.repetition_type === 'REPEATED'),
      }
      if (element.type === undefined) visitChildren(element, position)
      else leaves.push({ element, position })
    }
  }
  visitChildren(schema[0]!, { path: [], definitionMax: 0, repetitionMax: 0 })
  return leaves
}
