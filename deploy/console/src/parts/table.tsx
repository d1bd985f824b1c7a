/** An HTML table in a container that scrolls horizontally if the page is too narrow for the table. */
import type { ComponentChildren } from 'preact'

export interface TableColumn {
  readonly name: ComponentChildren
  /** CSS classes. `num` aligns right. `p2` and `p3` mark lower-priority columns, which narrow pages hide. */
  readonly kind?: string
}

export function Table({
  label,
  columns,
  className,
  children,
}: {
  readonly label: string
  readonly columns: readonly TableColumn[]
  readonly className?: string
  /** The table's rows. */
  readonly children: ComponentChildren
}) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be focusable
    <section class="scroll" tabIndex={0} aria-label={label}>
      <table class={className}>
        <caption class="sr">{label}</caption>
        <thead>
          <tr>
            {columns.map(({ name, kind }, index) => (
              <th key={index} scope="col" class={kind}>
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </section>
  )
}
