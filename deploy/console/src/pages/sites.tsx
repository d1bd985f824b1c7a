/** Shows the sites and the lag of the standby, with a button that switches the active site. */

import { formatDuration } from '@stratalog/proto/duration'
import type { PartitionStandby, Site, SiteStatus, StandbyLag } from '@stratalog/proto/http-api'
import { Action } from '../actions/action.tsx'
import { callApi } from '../api/client.ts'
import { mayAlterCluster } from '../api/session.ts'
import { useSource } from '../api/source.ts'
import { bytesText, counted, integerOrUnknown } from '../format/numbers.ts'
import { openDialog } from '../frame/dialog.tsx'
import { topicPageUrl } from '../frame/router.ts'
import { SectionHead } from '../parts/basics.tsx'
import { Section, toSentence } from '../parts/section.tsx'
import { Table } from '../parts/table.tsx'

const SITE_COLUMNS = [{ name: 'Site' }, { name: 'Role' }, { name: 'Brokers' }, { name: 'Unreachable' }]
const LAG_COLUMNS = [{ name: 'Partition' }, { name: 'Standby broker' }, { name: 'State' }, { name: 'Lag', kind: 'num' }]

export function SitesSection() {
  const source = useSource('sites', () => callApi('describeSites', {}))
  return (
    <>
      <SectionHead title="Sites" />
      <Section source={source}>{(status) => <Status status={status} />}</Section>
    </>
  )
}

function Status({ status: { sites, standby, switch: progress } }: { readonly status: SiteStatus }) {
  const other = sites.find(({ name, isActive }) => (progress === null ? !isActive : name !== progress.to))
  return (
    <>
      <p class="sum">{standby === null ? 'There is no standby site.' : lagSummary(standby)}</p>
      {progress !== null && (
        <p>
          Switching to site {progress.to}. {toSentence(progress.obstacle)} {toSentence(progress.hint ?? '')}
        </p>
      )}
      <SiteTable sites={sites} />
      {standby !== null && standby.worstPartitions.length > 0 && <LagTable partitions={standby.worstPartitions} />}
      {other !== undefined && mayAlterCluster() && (
        <p class="buttons">
          <button type="button" onClick={() => openSwitch(other.name)}>
            Switch to site {other.name}…
          </button>
        </p>
      )}
    </>
  )
}

function SiteTable({ sites }: { readonly sites: readonly Site[] }) {
  return (
    <Table label="Sites" columns={SITE_COLUMNS}>
      {sites.map(({ name, isActive, brokerIds, unreachableBrokerIds }) => (
        <tr key={name} class={unreachableBrokerIds.length > 0 ? 'warn' : ''}>
          <td>{name}</td>
          <td>{isActive ? 'active' : 'standby'}</td>
          <td>{brokerIds.join(', ')}</td>
          <td>{unreachableBrokerIds.join(', ') || 'none'}</td>
        </tr>
      ))}
    </Table>
  )
}

function LagTable({ partitions }: { readonly partitions: readonly PartitionStandby[] }) {
  return (
    <Table label="Partitions with the highest standby lag" columns={LAG_COLUMNS}>
      {partitions.map((each) => (
        <tr key={`${each.topic} ${each.partition}`} class={each.state === 'replicating' ? '' : 'warn'}>
          <td>
            <a href={topicPageUrl(each.topic, 'partitions', each.partition)}>
              {each.topic}-{each.partition}
            </a>
          </td>
          <td>{integerOrUnknown(each.brokerId)}</td>
          <td>{each.state}</td>
          <td class="num">{lagText(each)}</td>
        </tr>
      ))}
    </Table>
  )
}

function lagSummary(standby: StandbyLag): string {
  const { missingCount, unknownCount, metadata } = standby
  const sentences = [`Standby lag: ${lagText(standby)}. Metadata lag: ${lagText(metadata)}.`]
  if (missingCount > 0) sentences.push(`There is no standby replica of ${counted(missingCount, 'partition')}.`)
  if (unknownCount > 0) sentences.push(`This broker reaches no leader of ${counted(unknownCount, 'partition')}.`)
  return sentences.join(' ')
}

function lagText({ lagMs, lagBytes }: StandbyLag | PartitionStandby): string {
  return lagMs === null || lagBytes === null ? 'unknown' : `${formatDuration(lagMs)}, ${bytesText(lagBytes)}`
}

function openSwitch(site: string): void {
  const text = `All leaders and controllers move to site ${site}, so clients must be able to reach it. No record is lost.`
  openDialog(`Switch to site ${site}`, () => (
    <Action
      previewKey=""
      preview={async () => ({ text, confirm: site })}
      cliArgs={['site', 'switch', site]}
      submitLabel="Switch"
      onSubmit={() => callApi('switchSite', {}, { site })}
    />
  ))
}
