/** Helpers for the tests of commands that read a bucket without a broker. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { S3TestServer } from '@stratalog/bucket/testing'
import { runCommand } from '../run-command.ts'

/** Runs a command, asserts its exit status, and returns its output. */
export async function run(args: readonly string[], status = 0): Promise<{ stdout: string; stderr: string }> {
  const result = await runCommand(args)
  assert.equal(result.status, status, result.stderr)
  return { stdout: String(result.stdout), stderr: result.stderr }
}

/** Replays to standard output, and returns each record's offset and key. */
export async function replayed(args: readonly string[], status = 0): Promise<string[]> {
  return offsetsAndKeys((await run(['replay', '--parallel', '1', ...args], status)).stdout)
}

export function offsetsAndKeys(ndjson: string): string[] {
  const records = ndjson.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]))
  return records.map(({ offset, key }) => `${offset} ${key}`)
}

/** The relative paths of all files below a directory, sorted. */
export function filesIn(directory: string): string[] {
  const paths = readdirSync(directory, { recursive: true }) as string[]
  return paths.filter((path) => statSync(join(directory, path)).isFile()).sort()
}

export function copyToS3(directory: string, server: S3TestServer, prefix: string): void {
  for (const key of filesIn(directory)) {
    server.objects.set(`${prefix}/${key}`, { body: readFileSync(join(directory, key)), modifiedMs: Date.now() })
  }
}

export function flipByte(path: string, position: number): void {
  const bytes = readFileSync(path)
  bytes[position]! ^= 1
  writeFileSync(path, bytes)
}
