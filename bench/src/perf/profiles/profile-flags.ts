/**
 * Node flags that make a process write its CPU profile and allocation samples to a directory. The directory's path
 * identifies the process: it has one level each for the workload, the contender (the system under test) and the
 * process.
 */
import { join } from 'node:path'

const EXTENSION = import.meta.filename.slice(-3)
const DIRECTORY_FLAG = '--cpu-prof-dir='
const SAMPLER = new URL(`allocation-sampler${EXTENSION}`, import.meta.url).href

export function profileFlags(directory: string): string[] {
  return ['--cpu-prof', `${DIRECTORY_FLAG}${directory}`, `--import=${SAMPLER}`]
}

/** Appends a subdirectory to the profile directory in the flags. Has no effect if profiling is off. */
export function withProfileSubdirectory(nodeFlags: readonly string[], name: string): string[] {
  const directory = name.replaceAll(/[^\w.@-]+/g, '-')
  return nodeFlags.map((flag) => (flag.startsWith(DIRECTORY_FLAG) ? join(flag, directory) : flag))
}

export function profileDirectory(nodeFlags: readonly string[]): string | null {
  return nodeFlags.find((flag) => flag.startsWith(DIRECTORY_FLAG))?.slice(DIRECTORY_FLAG.length) ?? null
}
