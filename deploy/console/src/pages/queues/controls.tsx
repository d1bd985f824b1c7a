/** Shows a queue group's rate limit and its bindings: the key and header filters that select the group's jobs. */
import type { QueueControls } from '@stratalog/proto/http-api'
import { openAddBinding, openRateLimit, openRemoveBinding, rateLimitText } from '../../actions/control-actions.tsx'
import type { QueueTarget } from '../../actions/queue-actions.tsx'
import { mayDoOnTopic } from '../../api/session.ts'
import { printableText } from '../../format/printable-text.ts'
import { SectionHead } from '../../parts/basics.tsx'
import { Table } from '../../parts/table.tsx'

const COLUMNS = [{ name: 'Key pattern' }, { name: 'Headers' }, { name: <span class="sr">Remove</span> }]

export function Controls({ target, controls }: { readonly target: QueueTarget; readonly controls: QueueControls }) {
  const { rateLimit, bindings } = controls
  const mayAlter = mayDoOnTopic(target.topic, 'read')
  return (
    <div class="controls">
      <SectionHead title="Rate limit">
        {mayAlter && (
          <button type="button" class="quiet" onClick={() => openRateLimit(target, rateLimit)}>
            Change rate limit…
          </button>
        )}
      </SectionHead>
      <p class="sum">
        {rateLimit === null ? 'None: jobs are delivered as fast as workers take them.' : rateLimitText(rateLimit)}
      </p>
      <SectionHead title="Bindings">
        {mayAlter && (
          <button type="button" class="quiet" onClick={() => openAddBinding(target, bindings.length)}>
            Add binding…
          </button>
        )}
      </SectionHead>
      <p class="sum">
        {bindings.length === 0
          ? 'None: the group receives all jobs.'
          : 'The group receives only the jobs that match at least one binding.'}
      </p>
      {bindings.length > 0 && (
        <Table label="Bindings" columns={COLUMNS}>
          {bindings.map((binding, index) => (
            <tr key={index}>
              <td>{binding.key ? <code>{printableText(binding.key)}</code> : <span class="dim">any</span>}</td>
              <td>
                {Object.keys(binding.headers ?? {}).length === 0 && <span class="dim">any</span>}
                {Object.entries(binding.headers ?? {}).map(([name, value]) => (
                  <div key={name}>
                    <code>{printableText(value === null ? name : `${name}=${value}`)}</code>
                  </div>
                ))}
              </td>
              <td class="num">
                {mayAlter && (
                  <button
                    type="button"
                    class="quiet"
                    onClick={() => openRemoveBinding(target, binding, bindings.length)}
                  >
                    Remove…
                  </button>
                )}
              </td>
            </tr>
          ))}
        </Table>
      )}
    </div>
  )
}
