/** The dialog that starts balancing replicas and leaders. */
import type { BalancePlan } from '@stratalog/proto/http-api'
import { callApi } from '../api/client.ts'
import { bytesText, counted } from '../format/numbers.ts'
import { column, Table, type TableColumn } from '../parts/table.tsx'
import { openConfirmation, type Preview } from './action.tsx'

const SHOWN_STEPS_MAX = 6
const COLUMNS: readonly TableColumn<BalancePlan['steps'][number]>[] = [
  column('Partition', '', ({ topic, partition }) => `${topic}-${partition}`),
  column('From brokers', '', ({ from }) => from.join(', ')),
  column('To', '', ({ to }) => to.join(', ')),
  column('Copies', 'num', ({ bytes }) => bytesText(bytes)),
]

export function openBalanceDialog(): void {
  openConfirmation('Balance the cluster', {
    preview,
    cliArgs: ['cluster', 'balance', '--now'],
    submitLabel: 'Balance',
    onSubmit: () => callApi('startBalancing', {}),
  })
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
      <Table label="Moves" columns={COLUMNS} items={steps.slice(0, SHOWN_STEPS_MAX)} />
      {stepCount > SHOWN_STEPS_MAX && <p class="dim">and {counted(stepCount - SHOWN_STEPS_MAX, 'more', 'more')}</p>}
    </>
  )
}
