/**
 * The faults of the scenario `admin`. Most start a move, hold it at one of its steps by cutting links, and then cancel
 * or replace it while the active controller's view of the partition is out of date.
 *
 * ```
 *  step        the incoming replicas         links that are cut
 *  copying     have no records               leader - incoming
 *  caught-up   are complete, and learners    leader - controller
 *  joint       are about to become voters    leader - incoming, from the moment the controller is reachable again
 *  promoted    are voters, unreported        controller - target
 * ```
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { PartitionDescription } from '@stratalog/client'
import { type ActiveFault, type FaultKind, pick, shuffled } from '../nemesis/fault.ts'
import { faultsBetween, type LinkFault } from '../network/link-rules.ts'
import { type AdminContext, type Change, INTERFERING_CHANGES, move, STARTING_CHANGES, type Subject } from './changes.ts'

type StartName = keyof typeof STARTING_CHANGES

/** A partition whose leader is not the active controller, which is `viaId`. */
interface Move extends Subject {
  readonly leaderId: number
  /** The brokers to which it is being moved. */
  readonly target: readonly number[]
}

/** Lets a move that is held before copying advance to the step. Resolves to whether it was seen to get there. */
type Step = (context: AdminContext, move: Move) => Promise<boolean>

const POLL_INTERVAL_MS = 400
const STEP_TIMEOUT_MS = 6000
const PLACEMENT_TIMEOUT_MS = 30_000
const RANDOM_ACTION_COUNT = 12
/** How many replicas the partition has before each change. */
const REPLICA_COUNTS: Readonly<Record<StartName, readonly number[]>> = {
  move: [3],
  'disjoint-move': [2, 3],
  'single-replica-move': [1],
  'change-factor': [1, 2, 3],
  decommission: [1, 2, 3, 3],
}

const STEPS = {
  copying: async () => true,
  'caught-up': catchUpWithoutController,
  joint: async (context, move) => {
    const hasCaughtUp = await catchUpWithoutController(context, move)
    await cut(context, [move.leaderId], move.incoming)
    return hasCaughtUp
  },
  promoted: async (context, move) => {
    const successors = move.target.filter((id) => id !== move.leaderId)
    await cut(context, [move.viaId], successors)
    // The leader reports the completion itself if it keeps its replica, unless it loses the controller in time.
    const promoted = await waitFor(context, move.leaderId, move, ({ replicas }) =>
      replicas.some(({ brokerId, role }) => move.incoming.includes(brokerId) && ['voter', 'leader'].includes(role)),
    )
    if (move.target.includes(move.leaderId)) await cut(context, [move.viaId], move.target)
    return promoted !== null
  },
} as const satisfies Record<string, Step>

export const ADMIN_FAULTS: Readonly<Record<string, FaultKind<AdminContext>>> = {
  ...Object.fromEntries(
    (Object.keys(STARTING_CHANGES) as StartName[]).flatMap((start) =>
      Object.entries(STEPS).map(([stepName, step]) => {
        const kind: FaultKind<AdminContext> = {
          text: `held at the step ${stepName}, then cancelled or replaced`,
          holdMsMin: 500,
          holdMsMax: 4000,
          begin: (context) => interfereAtStep(context, start, step),
        }
        return [`${start}@${stepName}`, kind]
      }),
    ),
  ),
  'random-changes': {
    text: 'changes, cut links and stopped brokers at random moments',
    holdMsMin: 0,
    holdMsMax: 2000,
    begin: randomChanges,
  },
}

async function interfereAtStep(context: AdminContext, start: StartName, step: Step): Promise<ActiveFault> {
  const { cluster, random } = context
  const placed = await placePartition(context, pick(random, REPLICA_COUNTS[start]))
  const { topic, partition, replicas, leaderId, viaId } = placed
  const outsiders = cluster.ids.filter((id) => id !== viaId && !replicas.includes(id))
  await cut(context, [leaderId], outsiders)
  const isStarted = await STARTING_CHANGES[start](context, placed)
  const target = (isStarted ? await waitFor(context, viaId, placed, isMoving) : null)?.targetReplicas ?? []
  const held = { ...placed, target, incoming: target.filter((id) => !replicas.includes(id)) }
  // A broker creates its replica only when it has heard of the move.
  for (const id of held.incoming) await waitFor(context, id, held, isMoving)
  const isReached = held.incoming.length > 0 && (await step(context, held))
  // Records are acknowledged in this state, and the controller notices whom it has lost.
  await sleep(1000 + random() * 3000)
  const stopped = random() < 0.35 ? await stopBroker(context, pick(random, [...replicas, ...held.incoming])) : 'none'
  await sleep(random() * 1000)
  const receiverId = cluster.broker(viaId).isRunning ? viaId : runningBroker(context)
  await pickInterference(random, start)(context, { ...held, viaId: receiverId })
  const moveText = `${topic}-${partition} from ${replicas.join(',')} to ${target.join(',') || 'nowhere'}`
  const detail = `${moveText}, leader ${leaderId}, controller ${viaId}, step ${isReached ? 'reached' : 'missed'}, down: ${stopped}`
  return { detail, end: () => healAndRestore(context) }
}

/** Half of the time, this is the plain cancellation of the change. */
function pickInterference(random: () => number, start: StartName): Change {
  if (random() < 0.5) return pick(random, Object.values(INTERFERING_CHANGES))
  return INTERFERING_CHANGES[start === 'decommission' ? 'cancel-decommission' : 'cancel-move']
}

async function randomChanges(context: AdminContext): Promise<ActiveFault> {
  const { cluster, operator, partitions, random } = context
  const candidates = shuffled(random, partitions).slice(0, 2)
  const changes: readonly Change[] = [...Object.values(STARTING_CHANGES), ...Object.values(INTERFERING_CHANGES)]
  const stopped: string[] = []
  for (let action = 0; action < RANDOM_ACTION_COUNT; action++) {
    const [first, ...others] = shuffled(random, cluster.ids)
    if (random() < 0.5) await cut(context, [first!], others.slice(0, Math.floor(random() * cluster.ids.length)))
    if (stopped.length < 2 && random() < 0.15) stopped.push(await stopBroker(context, runningBroker(context)))
    const viaId = runningBroker(context)
    const found = await operator.describe(viaId, pick(random, candidates))
    if (found !== null) {
      const replicas = found.replicas.map(({ brokerId }) => brokerId).filter((id) => cluster.ids.includes(id))
      const incoming = found.targetReplicas.filter((id) => cluster.ids.includes(id))
      await pick(random, changes)(context, { ...found, viaId, replicas, incoming })
    }
    await sleep(random() ** 2 * 1500)
  }
  return { detail: `down: ${stopped.join(', ') || 'none'}`, end: () => healAndRestore(context) }
}

/**
 * Gives a random partition this many replicas, and a leader other than the active controller. Mostly the leader is
 * another controller, and the active one has a replica too. It then keeps its majority when it is cut off from the
 * brokers to which the partition moves.
 */
async function placePartition(context: AdminContext, replicaCount: number): Promise<Move> {
  const { cluster, operator, partitions, random } = context
  const quorum = await operator.query(runningBroker(context), (admin) => admin.describeQuorum({ retryTimeoutMs: 0 }))
  const viaId = quorum?.leaderId ?? runningBroker(context)
  const candidates = shuffled(random, cluster.ids).filter((id) => id !== viaId)
  const standbyId = candidates.find((id) => quorum?.voters.some(({ brokerId }) => brokerId === id))
  const leaderId = (random() < 0.8 ? standbyId : undefined) ?? candidates[0]!
  const others = candidates.filter((id) => id !== leaderId)
  const replicas = [leaderId, ...(random() < 0.8 ? [viaId] : []), ...others].slice(0, replicaCount)
  const placed = { ...pick(random, partitions), viaId, leaderId, replicas, target: [], incoming: [] }
  await move('move', context, placed, replicas)
  await waitFor(context, viaId, placed, (found) => !isMoving(found), PLACEMENT_TIMEOUT_MS)
  await operator.query(viaId, (admin) => admin.transferLeader(placed.topic, placed.partition, leaderId))
  return placed
}

async function catchUpWithoutController(context: AdminContext, move: Move): Promise<boolean> {
  await cut(context, [move.leaderId], [move.viaId])
  const caughtUp = await waitFor(context, move.leaderId, move, ({ replicas }) =>
    replicas.some(({ brokerId, caughtUp }) => caughtUp && move.incoming.includes(brokerId)),
  )
  return caughtUp !== null
}

/** Polls one broker's view of the partition. Returns null on a timeout. */
async function waitFor(
  { operator }: AdminContext,
  brokerId: number,
  subject: Subject,
  isMet: (partition: PartitionDescription) => boolean,
  timeoutMs = STEP_TIMEOUT_MS,
): Promise<PartitionDescription | null> {
  const deadlineMs = performance.now() + timeoutMs
  while (performance.now() < deadlineMs) {
    const found = await operator.describe(brokerId, subject)
    if (found !== null && isMet(found)) return found
    await sleep(POLL_INTERVAL_MS)
  }
  return null
}

function isMoving({ targetReplicas }: PartitionDescription): boolean {
  return targetReplicas.length > 0
}

/** Cuts the links between the two sides, and restores all others. */
async function cut(
  { cluster, random }: AdminContext,
  sideA: readonly number[],
  sideB: readonly number[],
): Promise<void> {
  const faults: LinkFault[] = faultsBetween(sideA, sideB, random() < 0.3 ? { isCut: true } : { isRefused: true })
  await cluster.proxy?.setRules(faults)
}

/** Stops or kills the broker, and returns a description. */
async function stopBroker({ cluster, random }: AdminContext, brokerId: number): Promise<string> {
  const method = pick(random, ['stop', 'kill'] as const)
  await cluster.broker(brokerId)[method]()
  return `${brokerId} (${method})`
}

function runningBroker({ cluster, random }: AdminContext): number {
  return shuffled(random, cluster.brokers).find(({ isRunning }) => isRunning)!.brokerId
}

async function healAndRestore({ operator, partitions, random, healthTimeoutMs }: AdminContext): Promise<void> {
  await operator.heal()
  await operator.restore(partitions, random, healthTimeoutMs)
}
