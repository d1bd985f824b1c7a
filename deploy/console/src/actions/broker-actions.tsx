/** Dialogs for maintenance and for taking a broker out of the cluster. */
import type { Broker } from '@stratalog/proto/http-api'
import { callApi } from '../api/client.ts'
import { bytesText, counted } from '../format/numbers.ts'
import { openConfirmation } from './action.tsx'

export function openDrain({ brokerId }: Broker): void {
  openConfirmation(`Drain broker ${brokerId}`, {
    async preview() {
      const { leaderCount } = await callApi('drainBroker', { brokerId, dryRun: true }, {})
      const ledPartitionsText = leaderCount === null ? 'Its partitions' : counted(leaderCount, 'partition')
      return {
        text: `${ledPartitionsText} ${leaderCount === 1 ? 'gets' : 'get'} another leader, without interruption for clients. The broker receives no new replicas until you undrain it.`,
      }
    },
    cliArgs: ['broker', 'drain', brokerId],
    submitLabel: 'Drain',
    onSubmit: () => callApi('drainBroker', { brokerId }, {}),
  })
}

export function openUndrain({ brokerId }: Broker): void {
  openConfirmation(`End the maintenance of broker ${brokerId}`, {
    async preview() {
      await callApi('undrainBroker', { brokerId, dryRun: true })
      return { text: 'The broker leads partitions again, and may receive new replicas.' }
    },
    cliArgs: ['broker', 'undrain', brokerId],
    submitLabel: 'Undrain',
    onSubmit: () => callApi('undrainBroker', { brokerId }),
  })
}

export function openDecommission({ brokerId }: Broker): void {
  openConfirmation(`Decommission broker ${brokerId}`, {
    async preview() {
      const { replicaCount, logBytes } = await callApi('decommissionBroker', { brokerId, dryRun: true })
      const size = logBytes === null ? '' : ` (${bytesText(logBytes)})`
      return {
        text: `Moves ${counted(replicaCount, 'replica')}${size} to other brokers; then the broker is removed permanently. You can cancel until it is done.`,
        tone: 'warn',
        confirm: String(brokerId),
      }
    },
    cliArgs: ['broker', 'decommission', brokerId],
    submitLabel: 'Decommission',
    onSubmit: () => callApi('decommissionBroker', { brokerId }),
  })
}

export function openCancelDecommission({ brokerId }: Broker): void {
  openConfirmation(`Keep broker ${brokerId}`, {
    async preview() {
      const { replicaCount } = await callApi('keepBroker', { brokerId, dryRun: true })
      return { text: `The broker stays, with the ${counted(replicaCount, 'replica')} that it still has.` }
    },
    cliArgs: ['broker', 'decommission', brokerId, '--cancel'],
    submitLabel: 'Keep broker',
    onSubmit: () => callApi('keepBroker', { brokerId }),
  })
}
