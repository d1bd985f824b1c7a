/** A virtualized table: only visible rows are rendered. */
import { signal } from '@preact/signals'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { replaceQuery } from '../frame/router.ts'
import { QuietButton } from './controls.tsx'
import { FilterInput, NoMatch } from './filter-input.tsx'
import type { TableColumn, TableProps } from './table.tsx'

export interface VirtualTableColumn<Item> extends TableColumn<Item> {
  /** Value of the URL's `sort` parameter for this column. */
  readonly sort?: string
}

export interface VirtualTableProps<Item> extends TableProps<Item> {
  /** The CSS class that sets the column widths. */
  readonly className: string
  readonly columns: readonly VirtualTableColumn<Item>[]
  readonly keyOf: (item: Item) => string
  /** The `sort` value of the column by which the items are sorted. */
  readonly sort?: string
  /** Called with the keys of the visible and nearby rows when they change. */
  readonly onVisible?: (keys: readonly string[]) => void
}

/** Extra rows rendered above and below the viewport, for fast scrolling and keyboard navigation. */
const OVERSCAN_ROWS = 10
/** Visible rows are reported in blocks, so that scrolling by a row or two triggers no request. */
const BLOCK_ROWS = 50
const narrowScreen = matchMedia('(max-width: 700px)')
const isNarrow = signal(narrowScreen.matches)
narrowScreen.onchange = ({ matches }) => {
  isNarrow.value = matches
}
const ROW_HEIGHT_PX = 30
const TOUCH_ROW_HEIGHT_PX = 48

interface RowRange {
  readonly first: number
  readonly end: number
}

export function VirtualTable<Item>(props: VirtualTableProps<Item>) {
  const { label, className, columns, items, keyOf, toneOf, sort, onVisible } = props
  const body = useRef<HTMLDivElement>(null)
  const rowHeight = isNarrow.value ? TOUCH_ROW_HEIGHT_PX : ROW_HEIGHT_PX
  const { first, end } = useVisibleSpan(body, rowHeight, items.length)
  const shown = items.slice(first, end)
  const nearbyKeys = items
    .slice(Math.floor(first / BLOCK_ROWS) * BLOCK_ROWS, Math.ceil(end / BLOCK_ROWS) * BLOCK_ROWS)
    .map(keyOf)
  useEffect(() => onVisible?.(nearbyKeys), [nearbyKeys.join('\n')])
  return (
    // biome-ignore-start lint/a11y/useSemanticElements: rows of a native table cannot be placed freely
    // biome-ignore-start lint/a11y/useFocusableInteractive: the links in its cells have the focus
    <div class={`long ${className}`} role="table" aria-label={label} aria-rowcount={items.length + 1}>
      <div role="rowgroup" class="long-head">
        <div role="row" aria-rowindex={1}>
          {columns.map((column) => headCell(column, column.sort !== undefined && column.sort === sort))}
        </div>
      </div>
      <div role="rowgroup" class="long-body" ref={body} style={{ height: `${items.length * rowHeight}px` }}>
        {shown.map((item, index) => (
          <div
            // Keyed by position, so that filtering updates texts instead of re-creating all rows.
            key={first + index}
            role="row"
            aria-rowindex={first + index + 2}
            class={toneOf?.(item)}
            style={{ top: `${(first + index) * rowHeight}px` }}
          >
            {columns.map(({ kind, cell }, column) => (
              <span key={column} role="cell" class={kind}>
                {cell(item)}
              </span>
            ))}
          </div>
        ))}
      </div>
    </div>
    // biome-ignore-end lint/a11y/useFocusableInteractive: the links in its cells have the focus
    // biome-ignore-end lint/a11y/useSemanticElements: rows of a native table cannot be placed freely
  )
}

function headCell<Item>({ name, kind, sort }: VirtualTableColumn<Item>, isSorted: boolean) {
  const order = isSorted ? (sort === 'name' ? 'ascending' : 'descending') : undefined
  return (
    // biome-ignore lint/a11y/useSemanticElements: the table is not a native one
    // biome-ignore lint/a11y/useFocusableInteractive: its button has the focus
    <span role="columnheader" class={kind} aria-sort={order}>
      {sort === undefined ? name : <QuietButton text={name} onClick={() => replaceQuery({ sort })} />}
    </span>
  )
}

function useVisibleSpan(body: { readonly current: HTMLElement | null }, rowHeight: number, count: number): RowRange {
  const [span, setSpan] = useState<RowRange>({ first: 0, end: 50 })
  useLayoutEffect(() => {
    const updateSpan = (): void => {
      const top = Math.max(0, -body.current!.getBoundingClientRect().top)
      const first = Math.max(0, Math.min(Math.floor(top / rowHeight) - OVERSCAN_ROWS, count - OVERSCAN_ROWS))
      const end = first + Math.ceil(innerHeight / rowHeight) + 2 * OVERSCAN_ROWS
      setSpan((previous) => (previous.first === first && previous.end === end ? previous : { first, end }))
    }
    updateSpan()
    addEventListener('scroll', updateSpan, { passive: true })
    addEventListener('resize', updateSpan)
    return () => {
      removeEventListener('scroll', updateSpan)
      removeEventListener('resize', updateSpan)
    }
  }, [rowHeight, count])
  return span
}

/** A table below its filter. The caller applies the filter to `items`. */
export function FilteredTable<Item>(props: VirtualTableProps<Item> & Readonly<Record<'noun' | 'filterBy', string>>) {
  return (
    <>
      <FilterInput label={`Filter ${props.noun}s`} placeholder={`Filter by ${props.filterBy}`} />
      {props.items.length === 0 ? <NoMatch item={props.noun} /> : <VirtualTable {...props} />}
    </>
  )
}
