/**
 * Entry point of the null broker, a benchmark stub that stores nothing. It takes the number of partitions as an
 * argument, and sends its address to the parent process by IPC.
 */
import { tuneHeapForBroker } from 'stratalog'
import { serveNullBroker } from './null-service.ts'

tuneHeapForBroker()
process.once('disconnect', () => process.exit(0))
const address = await serveNullBroker(Number(process.argv[2]))
process.send?.(address)
