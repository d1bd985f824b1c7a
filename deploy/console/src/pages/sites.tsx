/** Shows the sites and the lag of the standby, with a button that switches the active site. */
import { formatDuration } from '@stratalog/proto/duration'
import type { PartitionStandby, Site, SiteStatus, StandbyLag } from '@stratalog/proto/http-api'
import { openConfirmation } from '../actions/action.tsx'
import { callApi } from '../api/client.ts'
import { mayDo } from '../api/session.ts'
import { useApi } from '../api/source.ts'
import { bytesText, counted, integerOrUnknown } from '../format/numbers.ts'
import { topicPageUrl } from '../frame/router.ts'
import { Button } from '../parts/controls.tsx'
import { Section, toSentence } from '../parts/section.tsx'
import { column, Table, type TableColumn } from '../parts/table.tsx'

const SITE_COLUMNS: readonly TableColumn<Site>[] = [
  column('Site', '', ({ name }) => name),
  column('Role', '', ({ isActive }) => (isActive ? 'active' : 'standby')),
  column('Brokers', '', ({ brokerIds }) => brokerIds.join(', ')),
  column('Unreachable', '', ({ unreachableBrokerIds }) => unreachableBrokerIds.join(', ') || 'none'),
]
const LAG_COLUMNS: readonly TableColumn<PartitionStandby>[] = [
  column('Partition', '', ({ topic, partition }) => (
    <a href={topicPageUrl(topic, 'partitions', partition)}>{`${topic}-${partition}`}</a>
  )),
  column('Standby broker', '', ({ brokerId }) => integerOrUnknown(brokerId)),
  column('State', '', ({ state }) => state),
  column('Lag', 'num', lagText),
]

export function SitesSection() {
  const source = useApi('describeSites', {})
  return (
    <Section title="Sites" source={source}>
      {(status) => <Status status={status} />}
    </Section>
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
      <Table
        label="Sites"
        columns={SITE_COLUMNS}
        items={sites}
        toneOf={({ unreachableBrokerIds }) => (unreachableBrokerIds.length > 0 ? 'warn' : '')}
      />
      {standby !== null && standby.worstPartitions.length > 0 && (
        <Table
          label="Partitions with the highest standby lag"
          columns={LAG_COLUMNS}
          items={standby.worstPartitions}
          keyOf={({ topic, partition }) => `${topic} ${partition}`}
          toneOf={({ state }) => (state === 'replicating' ? '' : 'warn')}
        />
      )}
      {other !== undefined && mayDo('alter-cluster') && (
        <p class="buttons">
          <Button text={`Switch to site ${other.name}…`} onClick={() => openSwitch(other.name)} />
        </p>
      )}
    </>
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
  openConfirmation(`Switch to site ${site}`, {
    preview: { text, confirm: site },
    cliArgs: ['site', 'switch', site],
    submitLabel: 'Switch',
    onSubmit: () => callApi('switchSite', {}, { site }),
  })
}
