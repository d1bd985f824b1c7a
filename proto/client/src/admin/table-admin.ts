/** The Iceberg tables of topics: their state, and their assignment to writers. */
import {
  checkOptions,
  fromErrorDetail,
  type OptionNames,
  type RejectedTable,
  type stratalog,
  type TableAssignment,
  type TableContents,
  type TableInfo,
  type TableSettings,
  type TableState,
  TablesService,
  type TableWriterError,
} from '@stratalog/proto'
import { DEFAULT_TABLE_SETTINGS } from '@stratalog/proto/table-settings'
import { sendRequest } from '../calls/retried-call.ts'
import type { RpcCaller } from '../calls/rpc-caller.ts'
import { type BrokerAddress, fromEndpoint, nullIfNegative } from '../connection/address.ts'
import { checkedString } from '../option-check.ts'
import type { CallOptions } from './admin-types.ts'

/** How long the other brokers are awaited after the first response. */
const GRACE_MS = 500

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

function toAssignment(table: stratalog.v1.TableAssignment): TableAssignment {
  const { topicId, settings, ...fields } = table
  return { ...fields, topicId: Buffer.from(topicId).toString('hex'), ...(settings as TableSettings) }
}

function toRejection({ topic, error }: stratalog.v1.RejectedTable): RejectedTable {
  return { topic, error: fromErrorDetail(error ?? {}) }
}

function toTableInfo(table: stratalog.v1.TableInfo): TableInfo {
  const { topicId, settings, error, contents, ...fields } = table
  return {
    ...fields,
    ...((settings ?? DEFAULT_TABLE_SETTINGS) as TableSettings),
    topicId: Buffer.from(topicId).toString('hex'),
    location: table.location || null,
    fields: table.location ? table.fields : null,
    state: (table.state || 'unknown') as TableState,
    error: error && fromErrorDetail(error),
    writerName: table.writerName || null,
    contents: contents && toContents(contents, table.catalog !== ''),
    partitions: table.partitions.map(({ partition, nextOffset, logStartOffset, endOffset, lagRecords }) => ({
      partition,
      nextOffset: nullIfNegative(nextOffset),
      logStartOffset: nullIfNegative(logStartOffset),
      endOffset: nullIfNegative(endOffset),
      lagRecords: nullIfNegative(lagRecords),
    })),
    lagRecords: nullIfNegative(table.lagRecords),
    stalenessMs: nullIfNegative(table.stalenessMs),
    retentionRisk: nullIfNegative(table.retentionRisk),
    retentionLeftMs: nullIfNegative(table.retentionLeftMs),
  }
}

function toContents(contents: stratalog.v1.TableContents, hasCatalog: boolean): TableContents {
  return {
    ...contents,
    completeAtMs: nullIfNegative(contents.completeAtMs),
    gaps: contents.gaps.map((gap) => ({
      ...gap,
      cause: gap.cause === 'truncated' || gap.cause === 'compacted' ? gap.cause : 'deleted',
    })),
    catalogLag: hasCatalog ? contents.catalogLag : null,
  }
}

/**
 * Sends a call to several brokers concurrently, without waiting long for those that hang.
 * Returns the responses that arrive in time; none if every call fails. Slower calls continue in the background.
 * Never rejects.
 * @param hasResponse whether another broker has already responded, so that the grace period starts now.
 */
function callEveryBroker<Response>(
  brokers: readonly BrokerAddress[],
  call: (broker: BrokerAddress) => Promise<Response>,
  hasResponse: boolean,
): Promise<{ readonly responses: readonly Response[]; readonly errors: readonly unknown[] }> {
  const responses: Response[] = []
  const errors: unknown[] = []
  return new Promise((resolve) => {
    const finish = (): void => {
      clearTimeout(timer)
      resolve({ responses: [...responses], errors: [...errors] })
    }
    let timer = hasResponse ? setTimeout(finish, GRACE_MS) : undefined
    const calls = brokers.map(async (broker) => {
      try {
        responses.push(await call(broker))
        timer ??= setTimeout(finish, GRACE_MS)
      } catch (error) {
        errors.push(error)
      }
    })
    void Promise.all(calls).then(finish)
  })
}
