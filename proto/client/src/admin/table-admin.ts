/** The Iceberg tables of topics: their state, and their assignment to writers. */
import {
  checkOptions,
  fromErrorDetail,
  type OptionNames,
  type RejectedTable,
  type stratalog,
  type TableAssignment,
  type TableInfo,
  TablesService,
  type TableWriterError,
} from '@stratalog/proto'
import { callEveryBroker } from '../calls/every-broker-call.ts'
import { sendRequest } from '../calls/retried-call.ts'
import type { RpcCaller } from '../calls/rpc-caller.ts'
import { type BrokerAddress, fromEndpoint } from '../connection/address.ts'
import { checkedString } from '../option-check.ts'
import type { CallOptions } from './admin-types.ts'
import { toAssignment, toRejection, toTableInfo } from './table-messages.ts'

export type {
  RejectedTable,
  TableAssignment,
  TableContents,
  TableDivergence,
  TableGap,
  TableInfo,
  TablePartition,
  TableState,
  TableWriterError,
} from '@stratalog/proto'

export interface TableScope {
  /** Default, or if empty: all topics. */
  readonly topics?: readonly string[] | undefined
}

export interface TableHeartbeat extends TableScope {
  /** Unique among the writers; 1 to 255 characters. */
  readonly writerName: string
  /** The tables that this writer cannot write. Another writer is preferred for as long as the error is reported. */
  readonly errors?: readonly TableWriterError[] | undefined
  /** Unregisters the writer, so that others take over immediately. The result is then empty. Default false. */
  readonly isLeaving?: boolean | undefined
}

export interface TableAssignments {
  /** The selected tables that the caller may read, by topic name, including those that other writers own. */
  readonly tables: readonly TableAssignment[]
  readonly rejected: readonly RejectedTable[]
}

type HeartbeatRequest = stratalog.v1.TableHeartbeatRequest.$Properties
type HeartbeatResponse = stratalog.v1.TableHeartbeatResponse

const SCOPE_NAMES: OptionNames<TableScope> = { topics: 'list' }
const HEARTBEAT_NAMES: OptionNames<TableHeartbeat> = {
  writerName: true,
  topics: 'list',
  errors: 'list',
  isLeaving: true,
}
/** Brokers forget a writer after this time, so a later response is of no use. */
const HEARTBEAT_TIMEOUT_MS = 10_000

export class TableAdmin {
  readonly #client: RpcCaller
  /** The brokers that the last heartbeat response listed. */
  #brokers: readonly BrokerAddress[] = []

  constructor(client: RpcCaller) {
    this.#client = client
  }

  /**
   * Describes tables, by topic name. Topics that are unknown, have no table or may not be described are omitted;
   * {@link describe} gives the reason. Values that come from a table's metadata can be a second old.
   */
  async list(scope: TableScope = {}, options: CallOptions = {}): Promise<readonly TableInfo[]> {
    checkOptions('list', scope, SCOPE_NAMES)
    const { tables } = await sendRequest(this.#client, TablesService.list, { topics: topicsOf(scope) }, options)
    return tables.map(toTableInfo)
  }

  /** Errors: TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION; TABLE_NOT_FOUND if `table.location` is not set. */
  async describe(topic: string, options: CallOptions = {}): Promise<TableInfo> {
    const request = { topics: [checkedString('topic', topic)] }
    const { tables, rejected } = await sendRequest(this.#client, TablesService.list, request, options)
    if (tables[0] === undefined) throw fromErrorDetail(rejected[0]?.error ?? {})
    return toTableInfo(tables[0])
  }

  /**
   * Registers a table writer with every broker for 10 seconds; call it every 2 seconds. Returns the assignments of the
   * responding broker with the lowest id. A broker that hangs delays the call by half a second.
   *
   * Requires Read on the group `stratalog-table-writers`. Errors, if no broker responds: GROUP_AUTHORIZATION_FAILED;
   * INVALID_REQUEST; LEADER_NOT_AVAILABLE while a broker starts; network errors.
   */
  async heartbeat(heartbeat: TableHeartbeat, options: CallOptions = {}): Promise<TableAssignments> {
    checkOptions('heartbeat', heartbeat, HEARTBEAT_NAMES)
    const request = {
      writerName: checkedString('writerName', heartbeat.writerName),
      topics: topicsOf(heartbeat),
      errors: [...(heartbeat.errors ?? [])],
      isLeaving: heartbeat.isLeaving ?? false,
      supportsSettings: true,
      supportsCatalog: true,
    }
    const timeoutMs = options.timeoutMs ?? Math.min(HEARTBEAT_TIMEOUT_MS, this.#client.options.requestTimeoutMs)
    const responses = await this.#sendToAll(request, { ...options, timeoutMs })
    const lowest = responses.reduce((best, each) => (each.brokerId < best.brokerId ? each : best))
    this.#brokers = brokersOf(lowest)
    return { tables: lowest.tables.map(toAssignment), rejected: lowest.rejected.map(toRejection) }
  }

  /** Returns at least one response. */
  async #sendToAll(
    request: HeartbeatRequest,
    options: CallOptions & { readonly timeoutMs: number },
  ): Promise<readonly HeartbeatResponse[]> {
    const deadlineMs = performance.now() + options.timeoutMs
    const send = (broker?: BrokerAddress): Promise<HeartbeatResponse> => {
      const timeoutMs = Math.max(1, deadlineMs - performance.now())
      return this.#client.call(TablesService.heartbeat, request, { ...options, timeoutMs, broker })
    }
    const known = await callEveryBroker(this.#brokers, send, false)
    if (known.responses.length > 0) return known.responses
    if (known.errors.length > 0 && performance.now() >= deadlineMs) {
      this.#brokers = []
      throw known.errors[0]
    }
    // The brokers are unknown or have moved, so find one through the bootstrap addresses.
    const first = await send()
    const others = brokersOf(first).filter(({ brokerId }) => brokerId !== first.brokerId)
    return [first, ...(await callEveryBroker(others, send, true)).responses]
  }
}

function brokersOf({ brokers }: HeartbeatResponse): BrokerAddress[] {
  return brokers.map(fromEndpoint).filter((broker) => broker !== null)
}

function topicsOf({ topics = [] }: TableScope): string[] {
  return topics.map((topic) => checkedString('topics', topic))
}
