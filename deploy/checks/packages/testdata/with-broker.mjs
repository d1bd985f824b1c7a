// Starts a broker with the topic `orders`, and runs the program in the argument with the broker's address.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { startTestBroker } from 'stratalog/testing'

await using broker = await startTestBroker({ topics: ['orders'] })
console.log((await promisify(execFile)(process.execPath, [process.argv[2], broker.bootstrap])).stdout)
