/** The tiered storage of a topic: each partition's offsets, its size in the bucket, and pending uploads. */
import type { TieredPartition } from '@stratalog/proto/http-api'
import { useApi } from '../api/source.ts'
import { integerOrUnknown } from '../format/numbers.ts'
import { Bytes, Warnings } from '../parts/basics.tsx'
import { Section } from '../parts/section.tsx'
import { column, Table, type TableColumn } from '../parts/table.tsx'

/** `kind` holds CSS classes: `num` aligns right, and `p2` marks columns that narrow pages hide. */
const COLUMNS: readonly TableColumn<TieredPartition>[] = [
  column('Partition', 'num', ({ partition }) => partition),
  column('Log start', 'num p2', ({ status }) => integerOrUnknown(status?.logStartOffset)),
  column('Local start', 'num p2', ({ status }) => integerOrUnknown(status?.localStartOffset)),
  column('Remote end', 'num p2', ({ status }) => integerOrUnknown(status?.remoteEndOffset)),
  column('In bucket', 'num', ({ status }) => <Bytes value={status?.remoteBytes} />),
  column('Pending', 'num', ({ status }) => <Bytes value={status?.pendingBytes} />),
]
/** An outage affects all partitions alike, so further problems only mark their rows. */
const PROBLEMS_MAX = 5

export function TopicTiers({ topic }: { readonly topic: string }) {
  const source = useApi('describeBucket', { topic })
  return (
    <Section source={source} rows={6}>
      {({ partitions }) => (
        <>
          <Warnings texts={partitions.flatMap(problemsOf).slice(0, PROBLEMS_MAX)} />
          <Table
            label={`Tiered storage of ${topic}`}
            columns={COLUMNS}
            items={partitions}
            toneOf={({ problems }) => (problems.length > 0 ? 'warn' : '')}
          />
        </>
      )}
    </Section>
  )
}

function problemsOf({ partition, problems }: TieredPartition): string[] {
  return problems.map((text) => `Partition ${partition}: ${text}`)
}
