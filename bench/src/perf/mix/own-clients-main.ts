/** The clients of the workload `service-mix`, with Stratalog's own libraries. mix-driver.ts describes the commands. */
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { OwnClients } from './own-clients.ts'

const [bootstrap, caFile] = process.argv.slice(2) as [string, string]
const connection = { bootstrap, ...(caFile !== '' && { tls: { ca: readFileSync(caFile) } }) }

let current!: OwnClients
for await (const line of createInterface(process.stdin)) {
  const [command, ...words] = line.split('\t')
  if (command === 'open') {
    const pairs = words.map((word) => [word.slice(0, word.indexOf('=')), word.slice(word.indexOf('=') + 1)])
    current = await OwnClients.open(connection, Object.fromEntries(pairs))
  } else if (command === 'run') current.run()
  else if (command === 'pause') current.pause()
  else if (command === 'close') await current.close()
  console.log(String(current.count))
}
process.exit(0)
