/** The tiered storage of a topic: each partition's offsets, its size in the bucket, and pending uploads. */
import type { TieredPartition } from '@stratalog/proto/http-api'
import { callApi } from '../api/client.ts'
import { useSource } from '../api/source.ts'
import { integerOrUnknown } from '../format/numbers.ts'
import { Bytes, Warnings } from '../parts/basics.tsx'
import { Section } from '../parts/section.tsx'
import { Table } from '../parts/table.tsx'

/** `kind` holds CSS classes: `num` aligns right, and `p2` marks columns that narrow pages hide. */
const COLUMNS = [
  { name: 'Partition', kind: 'num' },
  { name: 'Log start', kind: 'num p2' },
  { name: 'Local start', kind: 'num p2' },
  { name: 'Remote end', kind: 'num p2' },
  { name: 'In bucket', kind: 'num' },
  { name: 'Pending', kind: 'num' },
]
/** An outage affects all partitions alike, so further problems only mark their rows. */
const PROBLEMS_MAX = 5

export function TopicTiers({ topic }: { readonly topic: string }) {
  const source = useSource(`tiers ${topic}`, () => callApi('describeBucket', { topic }))
  return (
    <Section source={source} rows={6}>
      {({ partitions }) => (
        <>
          <Warnings texts={partitions.flatMap(problemsOf).slice(0, PROBLEMS_MAX)} />
          <Table label={`Tiered storage of ${topic}`} columns={COLUMNS}>
            {partitions.map((each) => (
              <PartitionRow key={each.partition} tiered={each} />
            ))}
          </Table>
        </>
      )}
    </Section>
  )
}

function problemsOf({ partition, problems }: TieredPartition): string[] {
  return problems.map((text) => `Partition ${partition}: ${text}`)
}

function PartitionRow({ tiered: { partition, status, problems } }: { readonly tiered: TieredPartition }) {
  const cells = [
    partition,
    ...[status?.logStartOffset, status?.localStartOffset, status?.remoteEndOffset].map(integerOrUnknown),
    <Bytes key="remote" value={status?.remoteBytes} />,
    <Bytes key="pending" value={status?.pendingBytes} />,
  ]
  return (
    <tr class={problems.length > 0 ? 'warn' : ''}>
      {COLUMNS.map(({ name, kind }, index) => (
        <td key={name} class={kind}>
          {cells[index]}
        </td>
      ))}
    </tr>
  )
}
