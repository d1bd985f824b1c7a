/** An HTML table in a container that scrolls horizontally if the page is too narrow for the table. */
import type { Replica } from '@stratalog/proto/http-api'
import type { ComponentChildren } from 'preact'

interface Heading {
  readonly name: ComponentChildren
  /** CSS classes. `num` aligns right. `p2` and `p3` mark lower-priority columns, which narrow pages hide. */
  readonly kind?: string
}

export interface TableColumn<Item> extends Heading {
  readonly cell: (item: Item) => ComponentChildren
}

export interface TableProps<Item> {
  readonly label: string
  readonly columns: readonly TableColumn<Item>[]
  readonly items: readonly Item[]
  /** Identifies an item's row across updates; default: its position. */
  readonly keyOf?: (item: Item) => string | number
  /** Returns the CSS class of an item's row. */
  readonly toneOf?: (item: Item) => string
}

interface TableFrameProps {
  readonly label: string
  readonly columns: readonly Heading[]
  readonly className?: string
  /** The table's rows. */
  readonly children: ComponentChildren
}

export function column<Item>(
  name: ComponentChildren,
  kind: string,
  cell: TableColumn<Item>['cell'],
): TableColumn<Item> {
  return { name, kind, cell }
}

/** Returns a heading that only screen readers get. */
export function hidden(name: string) {
  return <span class="sr">{name}</span>
}

/** A table with one row for each item. */
export function Table<Item>({ label, columns, items, keyOf, toneOf }: TableProps<Item>) {
  return (
    <TableFrame label={label} columns={columns}>
      {items.map((item, row) => (
        <tr key={keyOf?.(item) ?? row} class={toneOf?.(item)}>
          <Cells columns={columns} item={item} />
        </tr>
      ))}
    </TableFrame>
  )
}

export function Cells<Item>({ columns, item }: Pick<TableProps<Item>, 'columns'> & { readonly item: Item }) {
  return columns.map(({ kind, cell }, index) => (
    <td key={index} class={kind}>
      {cell(item)}
    </td>
  ))
}

/** A table whose caller renders the rows. */
export function TableFrame({ label, columns, className, children }: TableFrameProps) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be focusable
    <section class="scroll" tabIndex={0} aria-label={label}>
      <table class={className}>
        <caption class="sr">{label}</caption>
        <thead>
          <tr>{columns.map(headCell)}</tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </section>
  )
}

/** A table of replicas, in which those that are unreachable stand out. */
export function ReplicaTable(props: TableProps<Replica>) {
  return <Table {...props} keyOf={({ brokerId }) => brokerId} toneOf={({ isLive }) => (isLive ? '' : 'warn')} />
}

export function headCell({ name, kind }: Heading) {
  return (
    <th scope="col" class={kind}>
      {name}
    </th>
  )
}
