/**
 * Node flags with which a process writes its CPU profile and allocation samples into a directory that names it: each
 * level of a run (workload, contender, process) adds a subdirectory.
 */
import { join } from 'node:path'

const EXTENSION = import.meta.filename.slice(-3)
const DIRECTORY_FLAG = '--cpu-prof-dir='
const SAMPLER = new URL(`allocation-sampler${EXTENSION}`, import.meta.url).href

export function profileFlags(directory: string): string[] {
  return ['--cpu-prof', `${DIRECTORY_FLAG}${directory}`, `--import=${SAMPLER}`]
}

/** The same flags with one more subdirectory; flags without profiles stay as they are. */
export function profiledAs(nodeFlags: readonly string[], name: string): string[] {
  const directory = name.replaceAll(/[^\w.@-]+/g, '-')
  return nodeFlags.map((flag) => (flag.startsWith(DIRECTORY_FLAG) ? join(flag, directory) : flag))
}

export function profileDirectory(nodeFlags: readonly string[]): string | null {
  return nodeFlags.find((flag) => flag.startsWith(DIRECTORY_FLAG))?.slice(DIRECTORY_FLAG.length) ?? null
}
