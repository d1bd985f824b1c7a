/**
 * Finds the functions with the most self time in V8 CPU profiles, and the most self allocation in heap profiles.
 */

export interface Frame {
  readonly name: string
  /** The source location as `file:line`, relative to the repository or the package; empty for V8's own work. */
  readonly place: string
  /** This function's fraction of the total, from 0 to 1. */
  readonly share: number
}

interface CallFrame {
  readonly functionName: string
  readonly url: string
  readonly lineNumber: number
}

/** The fields of a `.cpuprofile` file that are used here. Times are in microseconds. */
export interface CpuProfile {
  readonly nodes: readonly { readonly id: number; readonly callFrame: CallFrame }[]
  readonly samples: readonly number[]
  readonly timeDeltas: readonly number[]
}

/** A node of a `.heapprofile`; sizes in bytes. */
export interface AllocationNode {
  readonly callFrame: CallFrame
  readonly selfSize: number
  readonly children: readonly AllocationNode[]
}

export interface TopFrames {
  /** Non-idle seconds for a CPU profile, or bytes for an allocation profile. */
  readonly total: number
  readonly frames: readonly Frame[]
}

const MICROSECONDS_PER_SECOND = 1e6

/** Returns the functions with the most self time, summed over `profiles`. Idle time is excluded. */
export function topByTime(profiles: readonly CpuProfile[], frameCount: number): TopFrames {
  const sums = new FrameSums()
  for (const { nodes, samples, timeDeltas } of profiles) {
    const frames = new Map(nodes.map(({ id, callFrame }) => [id, callFrame]))
    for (const [index, id] of samples.entries()) {
      const frame = frames.get(id)
      if (frame !== undefined && frame.functionName !== '(idle)') {
        sums.add(frame, (timeDeltas[index] ?? 0) / MICROSECONDS_PER_SECOND)
      }
    }
  }
  return sums.top(frameCount)
}

export function topByBytes(rootNodes: readonly AllocationNode[], frameCount: number): TopFrames {
  const sums = new FrameSums()
  const pendingNodes = [...rootNodes]
  for (let node = pendingNodes.pop(); node !== undefined; node = pendingNodes.pop()) {
    sums.add(node.callFrame, node.selfSize)
    for (const child of node.children) pendingNodes.push(child)
  }
  return sums.top(frameCount)
}

class FrameSums {
  readonly #sums = new Map<string, { readonly frame: CallFrame; sum: number }>()
  #total = 0

  add(frame: CallFrame, value: number): void {
    this.#total += value
    const id = `${frame.functionName}\n${frame.url}\n${frame.lineNumber}`
    const known = this.#sums.get(id)
    if (known === undefined) this.#sums.set(id, { frame, sum: value })
    else known.sum += value
  }

  top(frameCount: number): TopFrames {
    const frames = [...this.#sums.values()]
      .sort((a, b) => b.sum - a.sum)
      .slice(0, frameCount)
      .filter(({ sum }) => sum > 0)
      .map(({ frame, sum }) => ({
        name: frame.functionName || '(anonymous)',
        place: locationOf(frame),
        share: sum / this.#total,
      }))
    return { total: this.#total, frames }
  }
}

const NODE_MODULES = 'node_modules/'
const ROOT = new URL('../../../../', import.meta.url).href

/** Returns `file:line`, with the path relative to the repository or to `node_modules`. */
function locationOf({ url, lineNumber }: CallFrame): string {
  if (url === '') return ''
  const packageAt = url.lastIndexOf(NODE_MODULES)
  const short = packageAt === -1 ? url.replace(ROOT, '') : url.slice(packageAt + NODE_MODULES.length)
  return `${short}:${lineNumber + 1}`
}
