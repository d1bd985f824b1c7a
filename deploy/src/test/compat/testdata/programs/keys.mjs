// A service that uses only what the manual of release 0.6.0 shows. It must run unchanged.
// usage: node FILE HOST:PORT   (run from a directory where the packages resolve)
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
const from = createRequire(join(process.cwd(), 'package.json'))
const { createClient, createKeyStore, isStratalogError, jsonSerde } = await import(pathToFileURL(from.resolve('stratalog/producer')).href)
const bootstrap = process.argv[2]
const topic = `stock-${Date.now().toString(36)}`
const client = createClient({ bootstrap })

await client.admin.createTopic({ name: topic, configs: { 'key.index': 'true', 'cleanup.policy': 'compact' } })
const store = createKeyStore(client, { valueSerde: jsonSerde() })
assert.equal(await store.get(topic, 'apples'), null)
const first = await store.append(topic, 'apples', [{ value: 5 }], { ifVersion: 'absent' })
await assert.rejects(store.append(topic, 'apples', [{ value: 6 }], { ifVersion: 'absent' }), (error) => isStratalogError(error, 'VERSION_CONFLICT'))
const second = await store.append(topic, 'apples', [{ value: 7 }], { ifVersion: first.version })
assert.ok(second.version > first.version)
assert.deepEqual((await Array.fromAsync(store.history(topic, 'apples'))).map(({ value }) => value), [5, 7])
assert.ok((await fetch(`http://${bootstrap}/v1/topics/${topic}/key?key=apples`)).headers.has('etag'))
await store.close()
await client.close()
console.log('ok')
