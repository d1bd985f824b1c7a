/** The entry point of a thread that writes data files. A task's progress is the number of bytes read. */
import { workerData } from 'node:worker_threads'
import { serveTasks } from '@stratalog/proto/threads'
import { type FileTask, type FileTaskResult, FileTaskRunner, type FileWorkerSetup } from './file-tasks.ts'

const PROGRESS_BYTES = 1024 * 1024

const runner = new FileTaskRunner(workerData as FileWorkerSetup)

serveTasks<FileTask, FileTaskResult, number>((task, { signal, report }) => {
  let readBytes = 0
  return runner.run(task, signal, (bytes) => {
    readBytes += bytes
    if (readBytes < PROGRESS_BYTES) return
    report(readBytes)
    readBytes = 0
  })
})
