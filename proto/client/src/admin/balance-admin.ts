/**
 * Cluster balancing. A round is a series of partition moves that evens out the load on the brokers. This API reports
 * the load, previews a round, and starts or pauses rounds.
 */
import { AdminService, type BalanceStep, checkOptions, type OptionNames, stratalog } from '@stratalog/proto'
import { sendChange, sendRequest } from '../calls/retried-call.ts'
import type { RpcCaller } from '../calls/rpc-caller.ts'
import { nullIfNegative } from '../connection/address.ts'
import type { CallOptions } from './admin-types.ts'

const { BalanceAction, BalanceState: State } = stratalog.v1

/**
 * - `idle`: nothing moves until a broker joins or leaves, or an operator starts a round.
 * - `balancing`: partitions are being moved, a few at a time.
 * - `waiting`: balancing continues once the obstacle is gone.
 * - `paused`: nothing moves until balancing is resumed.
 */
export type BalanceState = 'idle' | 'balancing' | 'waiting' | 'paused'

export interface BalanceDescription {
  readonly state: BalanceState
  /** A human-readable description of what blocks balancing; `null` if nothing does. */
  readonly obstacle: string | null
  /** The brokers as they will be once all moves in progress have finished. */
  readonly brokers: readonly BrokerBalance[]
  /** Partitions that are being moved, manually or by the balancer. */
  readonly movingCount: number
  /** `null` unless `withPlan` was set. */
  readonly plan: BalancePlan | null
}

export interface BrokerBalance {
  readonly brokerId: number
  /** Empty for none. */
  readonly rack: string
  readonly replicaCount: number
  /** Partitions of which it is the preferred leader. */
  readonly leaderCount: number
  readonly logBytes: number
  /** The rate at which producers write to the partitions that it hosts. */
  readonly writtenBytesPerSecond: number
  /** `null` when unknown. */
  readonly diskBytes: number | null
  readonly diskFreeBytes: number | null
}

export interface BalancePlan {
  /** The first 1,000 steps, in order. */
  readonly steps: readonly BalanceStep[]
  readonly stepCount: number
  /** Total bytes to copy between brokers. */
  readonly bytes: number
}

export interface BalanceOptions {
  /** Whether to include the moves that a round would make now; default false. */
  readonly withPlan?: boolean | undefined
}

const OPTION_NAMES: OptionNames<BalanceOptions> = { withPlan: true }

const STATES: ReadonlyMap<number, BalanceState> = new Map([
  [State.BALANCE_STATE_IDLE, 'idle'],
  [State.BALANCE_STATE_BALANCING, 'balancing'],
  [State.BALANCE_STATE_WAITING, 'waiting'],
  [State.BALANCE_STATE_PAUSED, 'paused'],
])

export class BalanceAdmin {
  readonly #client: RpcCaller

  constructor(client: RpcCaller) {
    this.#client = client
  }

  async describe(balanceOptions: BalanceOptions = {}, options: CallOptions = {}): Promise<BalanceDescription> {
    checkOptions('describe', balanceOptions, OPTION_NAMES)
    const { withPlan = false } = balanceOptions
    const response = await sendRequest(this.#client, AdminService.describeBalance, { withPlan }, options)
    const { state, obstacle, brokers, movingCount, steps, stepCount, bytes } = response
    return {
      state: STATES.get(state) ?? 'idle',
      obstacle: obstacle || null,
      brokers: brokers.map(toBroker),
      movingCount,
      plan: withPlan ? { steps, stepCount, bytes } : null,
    }
  }

  /** Starts a round even though no broker has joined or left. Errors: INVALID_REQUEST while balancing is paused. */
  async start(options: CallOptions = {}): Promise<void> {
    await this.#change(BalanceAction.BALANCE_ACTION_START, options)
  }

  /** Stops starting new moves. Moves in progress run to completion. */
  async pause(options: CallOptions = {}): Promise<void> {
    await this.#change(BalanceAction.BALANCE_ACTION_PAUSE, options)
  }

  async resume(options: CallOptions = {}): Promise<void> {
    await this.#change(BalanceAction.BALANCE_ACTION_RESUME, options)
  }

  async #change(action: stratalog.v1.BalanceAction, options: CallOptions): Promise<void> {
    await sendChange(this.#client, AdminService.changeBalance, { action }, options)
  }
}

function toBroker(broker: stratalog.v1.BrokerBalance): BrokerBalance {
  return { ...broker, diskBytes: nullIfNegative(broker.diskBytes), diskFreeBytes: nullIfNegative(broker.diskFreeBytes) }
}
