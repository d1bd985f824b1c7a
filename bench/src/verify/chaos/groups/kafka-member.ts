/**
 * A consumer group member for fault-injection runs that uses Kafka's Java client or librdkafka. It runs a program from
 * bench/drivers, whose standard output is the member's history file.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync } from 'node:fs'
import { dirname } from 'node:path'
import { type ClientProgram, programCommand } from '../../../perf/competitors/kafka/client-programs.ts'
import { killedWithParent } from '../../../perf/competitors/killed-with-parent.ts'
import type { GroupMemberWorkload, RunningClient } from '../workload/job.ts'

const HEARTBEATS_PER_SESSION = 6

export async function kafkaMember(job: GroupMemberWorkload, program: ClientProgram): Promise<RunningClient> {
  const { bootstrap, historyPath, name, group, topic, instanceId, sessionTimeoutMs, autoCommitIntervalMs } = job
  const settings = {
    'bootstrap.servers': bootstrap,
    'client.id': name,
    'group.id': group,
    ...(instanceId === null ? {} : { 'group.instance.id': instanceId }),
    'session.timeout.ms': sessionTimeoutMs,
    'heartbeat.interval.ms': Math.round(sessionTimeoutMs / HEARTBEATS_PER_SESSION),
    'enable.auto.commit': false,
    'auto.offset.reset': 'earliest',
  }
  const { command, env } = await programCommand(program, 'member')
  const args = [topic, String(autoCommitIntervalMs), ...Object.entries(settings).map((each) => each.join('='))]
  const [file, ...commandArgs] = [...command, ...args]
  mkdirSync(dirname(historyPath), { recursive: true })
  const history = openSync(historyPath, 'w')
  const child = spawn(...killedWithParent(file!, commandArgs), {
    stdio: ['pipe', history, 'inherit'],
    env: { ...process.env, ...env },
  })
  closeSync(history)
  const ended = once(child, 'exit').then(([status, signal]) => {
    if (status !== 0) throw new Error(`${name} exited with ${signal ?? `status ${status}`}`)
  })
  return {
    ended,
    stop: async () => {
      child.stdin?.end()
      await ended
      return {}
    },
  }
}
