/** The dialog that starts balancing replicas and leaders. */
import type { BalancePlan } from '@stratalog/proto/http-api'
import { callApi } from '../api/client.ts'
import { bytesText, counted } from '../format/numbers.ts'
import { openDialog } from '../frame/dialog.tsx'
import { Table } from '../parts/table.tsx'
import { Action, type Preview } from './action.tsx'

const SHOWN_STEPS_MAX = 6
const COLUMNS = [{ name: 'Partition' }, { name: 'From brokers' }, { name: 'To' }, { name: 'Copies', kind: 'num' }]

export function openBalanceDialog(): void {
  openDialog('Balance the cluster', () => (
    <Action
      previewKey=""
      preview={preview}
      cliArgs={['cluster', 'balance', '--now']}
      submitLabel="Balance"
      onSubmit={() => callApi('startBalancing', {})}
    />
  ))
}

async function preview(): Promise<Preview> {
  const { plan } = await callApi('describeBalance', { withPlan: true })
  if (plan === null || plan.stepCount === 0)
    return { text: 'The brokers are already balanced.', isSubmitDisabled: true }
  const size = plan.bytes === 0 ? 'nothing is copied' : `${bytesText(plan.bytes)} are copied`
  return { text: `${counted(plan.stepCount, 'partition')} are moved, ${size}.`, details: <Steps plan={plan} /> }
}

function Steps({ plan: { steps, stepCount } }: { readonly plan: BalancePlan }) {
  return (
    <>
      <Table label="Moves" columns={COLUMNS}>
        {steps.slice(0, SHOWN_STEPS_MAX).map(({ topic, partition, from, to, bytes }) => (
          <tr key={`${topic} ${partition}`}>
            <td>
              {topic}-{partition}
            </td>
            <td>{from.join(', ')}</td>
            <td>{to.join(', ')}</td>
            <td class="num">{bytesText(bytes)}</td>
          </tr>
        ))}
      </Table>
      {stepCount > SHOWN_STEPS_MAX && <p class="dim">and {counted(stepCount - SHOWN_STEPS_MAX, 'more', 'more')}</p>}
    </>
  )
}
