/** The entry point of a schema worker thread; see schema-thread.ts. */
import { parentPort } from 'node:worker_threads'
import { type TaskRequest, TaskRunner } from './task-runner.ts'

const runner = new TaskRunner()
parentPort?.on('message', (request: TaskRequest) => void runner.run(request, (reply) => parentPort?.postMessage(reply)))
