/** The dialog that starts balancing replicas and leaders. */
import type { BalancePlan } from '@stratalog/proto/http-api'
import { callApi } from '../api/client.ts'
import { bytesText, counted } from '../format/numbers.ts'
import { column, type TableColumn } from '../parts/table.tsx'
import { idlePreview, openConfirmation, type Preview, previewTable } from './action.tsx'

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
  if (plan === null || plan.stepCount === 0) return idlePreview('The brokers are already balanced.')
  const size = plan.bytes === 0 ? 'nothing is copied' : `${bytesText(plan.bytes)} are copied`
  const details = previewTable({ label: 'Moves', columns: COLUMNS, items: plan.steps }, plan.stepCount, 'more', 'more')
  return { text: `${counted(plan.stepCount, 'partition')} are moved, ${size}.`, details }
}
