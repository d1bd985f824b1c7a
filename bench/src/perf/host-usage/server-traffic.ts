/**
 * Counts the TCP segments that processes have sent, from the kernel's counters (`ss` of iproute2). When no clients are
 * connected, this is the traffic between the servers.
 *
 * On an idle connection each segment holds one protocol frame. Under load, a segment holds many frames.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

const OUTPUT_BYTES_MAX = 16 * 1024 * 1024

/** Counts segments with data; null if `ss` is not available. */
export async function readSentSegments(pids: readonly number[]): Promise<number | null> {
  try {
    const { stdout } = await promisify(execFile)('ss', ['-tinpHO', 'state', 'established'], {
      maxBuffer: OUTPUT_BYTES_MAX,
    })
    return countSentSegments(stdout, pids)
  } catch {
    return null
  }
}

/** @param output the output of `ss -tinpHO state established`, with one line for each local end of a connection */
export function countSentSegments(output: string, pids: readonly number[]): number {
  let segments = 0
  for (const line of output.split('\n')) {
    const pid = Number(/\bpid=(\d+)/.exec(line)?.[1])
    if (pids.includes(pid)) segments += Number(/\bdata_segs_out:(\d+)/.exec(line)?.[1] ?? 0)
  }
  return segments
}
