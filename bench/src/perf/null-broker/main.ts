/** Entry of the null broker's process: gets the number of partitions as an argument, sends its address by IPC. */
import { tuneHeapForBroker } from 'stratalog'
import { serveNullBroker } from './null-service.ts'

tuneHeapForBroker()
process.once('disconnect', () => process.exit(0))
const address = await serveNullBroker(Number(process.argv[2]))
process.send?.(address)
