/** One send, receive or process operation: its span and metrics, named by the semantic conventions for messaging. */
import {
  type Attributes,
  type Context,
  type Counter,
  type Histogram,
  type Link,
  type Meter,
  type Span,
  SpanKind,
  SpanStatusCode,
  type Tracer,
  trace,
  ValueType,
} from '@opentelemetry/api'
import { isStratalogError } from '@stratalog/proto'

type OperationType = 'send' | 'receive' | 'process'
type MessagingMetrics = Record<OperationType, { readonly duration: Histogram; readonly messages: Counter }>

const BUCKETS_SECONDS = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10]

export interface Telemetry {
  tracer: Tracer
  metrics: MessagingMetrics
}

export interface OperationOptions {
  /** Default: the type. */
  readonly name?: string
  readonly topic: string | undefined
  readonly group?: string | undefined
  readonly parent: Context
  readonly links: Link[]
  /** The amount by which the counter of sent or consumed messages grows. */
  readonly messageCount: number
  /** For the span only, so they may have a high cardinality. */
  readonly attributes?: Attributes
  /** A `performance.now()` value. Default: now. */
  readonly startMs?: number
}

export interface Position {
  readonly partition?: number
  readonly offset?: number
}

const SPAN_KINDS: Record<OperationType, SpanKind> = {
  send: SpanKind.PRODUCER,
  receive: SpanKind.CLIENT,
  process: SpanKind.CONSUMER,
}

/** Only the first call of `end`, `fail` or `discard` has an effect. */
export class Operation {
  readonly span: Span
  /** The parent context with this operation's span. */
  readonly context: Context
  readonly #metrics: MessagingMetrics[OperationType]
  readonly #attributes: Attributes
  readonly #messageCount: number
  readonly #startMs: number
  #isEnded = false

  constructor({ tracer, metrics }: Telemetry, type: OperationType, options: OperationOptions) {
    const { name = type, topic, group, parent, links, startMs } = options
    this.#metrics = metrics[type]
    this.#messageCount = options.messageCount
    this.#startMs = startMs ?? performance.now()
    this.#attributes = {
      'messaging.system': 'stratalog',
      'messaging.operation.name': name,
      'messaging.operation.type': type,
      ...(topic ? { 'messaging.destination.name': topic } : {}),
      ...(group ? { 'messaging.consumer.group.name': group } : {}),
    }
    const attributes = { ...this.#attributes, ...options.attributes }
    const start = startMs === undefined ? {} : { startTime: new Date(Date.now() - (performance.now() - startMs)) }
    const spanName = topic ? `${name} ${topic}` : name
    this.span = tracer.startSpan(spanName, { kind: SPAN_KINDS[type], attributes, links, ...start }, parent)
    this.context = trace.setSpan(parent, this.span)
  }

  end(): void {
    if (this.#isEnded) return
    const { duration, messages } = this.#metrics
    duration.record((performance.now() - this.#startMs) / 1000, this.#attributes, this.context)
    if (this.#messageCount > 0) messages.add(this.#messageCount, this.#attributes, this.context)
    this.discard()
  }

  fail(error: unknown): void {
    if (this.#isEnded) return
    const isError = error instanceof Error
    const type = isStratalogError(error) ? error.code : isError ? errorName(error) : '_OTHER'
    this.#attributes['error.type'] = type
    this.span.setAttribute('error.type', type)
    this.span.setStatus({ code: SpanStatusCode.ERROR, ...(isError ? { message: error.message } : {}) })
    if (isError) this.span.recordException(error)
    this.end()
  }

  /** Ends the span without recording metrics. */
  discard(): void {
    if (!this.#isEnded) this.span.end()
    this.#isEnded = true
  }
}

/** The message id has the form of a job's id. */
export function positionAttributes({ partition, offset = -1 }: Position): Attributes {
  if (partition === undefined) return {}
  const id = offset < 0 ? {} : { 'messaging.message.id': `${partition}@${offset}` }
  return { 'messaging.destination.partition.id': String(partition), ...id }
}

/** Many subclasses of Error do not set `name`. */
function errorName(error: Error): string {
  return error.name === 'Error' ? error.constructor.name : error.name
}

/** The instruments that OpenTelemetry's semantic conventions define for messaging clients. */
export function createMetrics(meter: Meter): MessagingMetrics {
  const histogram = (name: string, description: string): Histogram =>
    meter.createHistogram(name, { description, unit: 's', advice: { explicitBucketBoundaries: BUCKETS_SECONDS } })
  const counter = (name: string, description: string): Counter =>
    meter.createCounter(name, { description, unit: '{message}', valueType: ValueType.INT })
  const duration = histogram('messaging.client.operation.duration', 'Duration of send and receive operations.')
  const sent = counter('messaging.client.sent.messages', 'Records and jobs that the client attempted to send.')
  const consumed = counter('messaging.client.consumed.messages', 'Records and jobs delivered to the application.')
  return {
    send: { duration, messages: sent },
    receive: { duration, messages: consumed },
    process: { duration: histogram('messaging.process.duration', 'Duration of handler calls.'), messages: consumed },
  }
}
