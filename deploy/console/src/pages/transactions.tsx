/** The transactions that may block consumers, and the partitions and groups of one of them. */
import type { Transaction, TransactionList } from '@stratalog/proto/http-api'
import { openAbortTransaction, transactionName } from '../actions/transaction-actions.tsx'
import { mayDo } from '../api/session.ts'
import { useApi } from '../api/source.ts'
import { printableText } from '../format/printable-text.ts'
import { groupPageUrl, pageUrl, topicPageUrl } from '../frame/router.ts'
import { Duration, PageHead, Pairs, SectionHead } from '../parts/basics.tsx'
import { Button } from '../parts/controls.tsx'
import { ErrorList, Section } from '../parts/section.tsx'
import { column, Table, type TableColumn } from '../parts/table.tsx'

const COLUMNS: readonly TableColumn<Transaction>[] = [
  column('Transaction', '', (each) => (
    <a href={pageUrl(['transactions', transactionName(each)])}>{transactionName(each)}</a>
  )),
  column('State', '', ({ state }) => state),
  column('Age', 'num', ({ ageMs }) => <Duration ms={ageMs} />),
  column('Topics', 'name', (transaction) => topicsOf(transaction).join(', ')),
  column('Groups', 'num p2', ({ groups }) => groups.length),
]
const DELETED_TOPIC = 'a deleted topic'

/** @param selectedName the `PRODUCER:EPOCH` of the transaction whose details are shown; null for none. */
export function Transactions({ selectedName }: { readonly selectedName: string | null }) {
  const source = useApi('listTransactions', {})
  return (
    <>
      <PageHead title="Transactions">
        <p class="sum">Open for a second or more, or still committing. They block read-committed consumers.</p>
      </PageHead>
      <Section source={source}>{(list) => <TransactionTable list={list} />}</Section>
      {selectedName !== null && source.data.value !== null && (
        <TransactionPanel name={selectedName} list={source.data.value} />
      )}
    </>
  )
}

function TransactionTable({ list: { transactions, errors } }: { readonly list: TransactionList }) {
  return (
    <>
      <ErrorList errors={errors} />
      {transactions.length + errors.length === 0 && <p class="empty">No transactions.</p>}
      {transactions.length > 0 && (
        <Table label="Transactions" columns={COLUMNS} items={transactions} keyOf={transactionName} />
      )}
    </>
  )
}

function topicsOf({ partitions }: Transaction): string[] {
  return [...new Set(partitions.map(({ topic }) => topic ?? DELETED_TOPIC))]
}

function TransactionPanel({ name, list }: { readonly name: string; readonly list: TransactionList }) {
  const transaction = list.transactions.find((each) => transactionName(each) === name)
  return (
    <section class="panel" aria-label={`Transaction ${name}`}>
      <SectionHead title={`Transaction ${name}`}>
        <a href={pageUrl(['transactions'])}>Close</a>
      </SectionHead>
      {transaction === undefined ? (
        <p>It is not listed: it has ended, or its coordinator has changed.</p>
      ) : (
        <TransactionDetails transaction={transaction} />
      )}
    </section>
  )
}

function TransactionDetails({ transaction }: { readonly transaction: Transaction }) {
  const { state, transactionalId, partitions, groups } = transaction
  const allGroups = useApi('listGroups', {}).data.value?.groups ?? []
  const readers = allGroups.filter(({ topics }) => topicsOf(transaction).some((topic) => topics.includes(topic)))
  return (
    <>
      <p>
        {state === 'open'
          ? 'It is open until its producer ends it or it times out.'
          : 'It is committed and cannot be aborted. These participants have yet to apply it.'}
      </p>
      <Pairs
        title="Participants"
        pairs={[
          transactionalId !== undefined && ['transactional id', printableText(transactionalId)],
          ...partitions.map(
            ({ topic, partition }) => [`partition ${partition} of`, topicLink(topic, partition)] as const,
          ),
          ...groups.map((group) => ['group', <a href={groupPageUrl(group)}>{group}</a>] as const),
          ...readers.map(({ group }) => ['holds back group', <a href={groupPageUrl(group)}>{group}</a>] as const),
        ]}
      />
      {state === 'open' && mayDo('alter-cluster') && (
        <p class="buttons">
          <Button text="Abort…" class="danger" onClick={() => openAbortTransaction(transaction)} />
        </p>
      )}
    </>
  )
}

function topicLink(topic: string | null, partition: number) {
  return topic === null ? DELETED_TOPIC : <a href={topicPageUrl(topic, 'partitions', partition)}>{topic}</a>
}
