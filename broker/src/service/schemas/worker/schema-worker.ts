/** The entry point of a schema worker thread; see schema-thread.ts. */
import { serveTasks } from '@stratalog/proto/threads'
import { type TaskRequest, TaskRunner } from './task-runner.ts'

const runner = new TaskRunner()
serveTasks<TaskRequest, unknown, 'started'>((request, { report }) => runner.run(request, () => report('started')))
