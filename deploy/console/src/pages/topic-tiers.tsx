/** The tiered storage of a topic: each partition's offsets, its size in the bucket and on disk, and pending uploads. */
import type { TieredPartition } from '@stratalog/proto/http-api'
import { callApi } from '../api/client.ts'
import { useSource } from '../api/source.ts'
import { counted, integerOrUnknown } from '../format/numbers.ts'
import { topicPageUrl } from '../frame/router.ts'
import { Bytes, Duration, SeverityMark } from '../parts/basics.tsx'
import { Section } from '../parts/section.tsx'
import { Table } from '../parts/table.tsx'

/** `kind` holds CSS classes: `num` aligns right, and `p2` and `p3` mark columns that narrow pages hide. */
const COLUMNS = [
  { name: 'Partition', kind: 'num' },
  { name: 'Log start', kind: 'num p2' },
  { name: 'Local start', kind: 'num p2' },
  { name: 'Remote end', kind: 'num p2' },
  { name: 'In bucket', kind: 'num' },
  { name: 'Objects', kind: 'num p3' },
  { name: 'On disk', kind: 'num p3' },
  { name: 'Pending', kind: 'num' },
  { name: 'Pending for', kind: 'num p3' },
]
/** An outage affects all partitions alike, so further problems are only counted. */
const PROBLEMS_MAX = 5

export function TopicTiers({ topic }: { readonly topic: string }) {
  const source = useSource(`tiers ${topic}`, () => callApi('describeBucket', { topic }))
  const logs = useSource(`partitions ${topic}`, () => callApi('listPartitions', { topic })).data.value?.partitions
  return (
    <Section source={source} rows={6}>
      {({ partitions }) => (
        <>
          <Problems partitions={partitions} />
          {partitions.some(({ isUploadEnabled }) => !isUploadEnabled) && <p class="note">Uploads are disabled.</p>}
          <Table label={`Tiered storage of ${topic}`} columns={COLUMNS}>
            {partitions.map((each) => (
              <PartitionRow key={each.partition} tiered={each} logBytes={logs?.[each.partition]?.logBytes ?? null} />
            ))}
          </Table>
          <p class="dim">
            Offsets below the remote end are in the bucket, and those from the local start on are on the leader's disk.
          </p>
        </>
      )}
    </Section>
  )
}

function Problems({ partitions }: { readonly partitions: readonly TieredPartition[] }) {
  const texts = partitions.flatMap(({ partition, problems }) =>
    problems.map((text) => `Partition ${partition}: ${text}`),
  )
  return (
    <>
      {texts.slice(0, PROBLEMS_MAX).map((text) => (
        <p key={text} class="note">
          <SeverityMark tone="warn" />
          {text}
        </p>
      ))}
      {texts.length > PROBLEMS_MAX && <p class="note">{counted(texts.length - PROBLEMS_MAX, 'more problem')}</p>}
    </>
  )
}

function PartitionRow({ tiered, logBytes }: { readonly tiered: TieredPartition; readonly logBytes: number | null }) {
  const { topic, partition, status, problems } = tiered
  return (
    <tr class={problems.length > 0 ? 'warn' : ''}>
      <td class="num">
        <a href={topicPageUrl(topic, 'partitions', partition)}>{partition}</a>
      </td>
      <td class="num p2">{integerOrUnknown(status?.logStartOffset)}</td>
      <td class="num p2">{integerOrUnknown(status?.localStartOffset)}</td>
      <td class="num p2">{status?.remoteEndOffset === null ? 'none' : integerOrUnknown(status?.remoteEndOffset)}</td>
      <td class="num">
        <Bytes value={status?.remoteBytes} />
      </td>
      <td class="num p3">{integerOrUnknown(status?.objectCount)}</td>
      <td class="num p3">
        <Bytes value={logBytes} />
      </td>
      <td class="num">
        <Bytes value={status?.pendingBytes} />
      </td>
      <td class="num p3">
        <Duration ms={status?.pendingAgeMs} />
      </td>
    </tr>
  )
}
