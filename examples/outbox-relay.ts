/**
 * Copies the rows of an outbox table to a topic, each once. Any number of instances may run: one polls, and the id of the
 * last row is committed together with the records.
 *
 * Rows must become visible in the order of their ids. SQLite ensures that. In a database with concurrent writers, take
 * the ids from a row that each writer locks, because a sequence lets a lower id commit later.
 */
import { DatabaseSync } from 'node:sqlite'
import { createClient, jsonSerde } from 'stratalog/client'
import { createConsumer } from 'stratalog/consumer'
import { createProducer } from 'stratalog/producer'

const bootstrap = process.env['STRATALOG_BOOTSTRAP'] ?? '127.0.0.1:9400'

using database = new DatabaseSync('shop.db', { timeout: 5000 })
database.exec('create table if not exists outbox (id integer primary key autoincrement, key text, value text)')
database.exec(`insert into outbox (key, value) values ('order-1', 'created')`)
const rowsAfter = database.prepare('select id, key, value from outbox where id > ? order by id limit 1000')

await using client = createClient({ bootstrap })
await client.admin.createTopic({ name: 'events', ifNotExists: true })
await using producer = createProducer(client)
await using consumer = createConsumer(client)
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void consumer.close())
await consumer.runSource({
  group: 'outbox-relay',
  transactions: producer,
  state: { serde: jsonSerde<number>() },
  poll: async ({ state, tx }) => {
    const rows = rowsAfter.all(state.get('id') ?? 0) as { id: number; key: string; value: string }[]
    for (const { id, key, value } of rows) {
      await tx.send({ topic: 'events', key, value })
      state.set('id', id)
      console.log(`relayed row ${id}`)
    }
  },
})
