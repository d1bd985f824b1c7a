/**
 * The OpenTelemetry instrumentation of producers, consumers and queues. It subscribes to their diagnostics channels and
 * patches no module, so the import order and the module format do not matter.
 */
import { context, type MeterProvider, metrics, ROOT_CONTEXT, type TracerProvider, trace } from '@opentelemetry/api'
import { checkOptions, type OptionNames, VERSION } from '@stratalog/proto'
import type { BackgroundTrace } from '../background.ts'
import { invalidOption } from '../option-check.ts'
import { ChannelListener } from './channel-listener.ts'
import { ConsumerSpans, type Received } from './consumer-spans.ts'
import { createMetrics, Operation, type Position, positionAttributes, type Telemetry } from './operation.ts'
import { ProducerSpans } from './producer-spans.ts'

interface ReadMessage extends Position {
  readonly operation: string
  readonly topic: string
  readonly startMs: number
  readonly error?: unknown
}

export interface StratalogInstrumentationConfig {
  /** Default: true. With false, it starts when `enable` is called, which the SDK does at registration. */
  readonly enabled?: boolean
}

const NAME = 'stratalog'
const OPTIONS: OptionNames<StratalogInstrumentationConfig> = { enabled: true }

/** Implements the interface `Instrumentation` of `@opentelemetry/instrumentation`. Create one per thread. */
export class StratalogInstrumentation {
  readonly instrumentationName: string = NAME
  readonly instrumentationVersion: string = VERSION
  readonly #telemetry: Telemetry = {
    tracer: trace.getTracer(NAME, VERSION),
    metrics: createMetrics(metrics.getMeter(NAME, VERSION)),
  }
  readonly #producer = new ProducerSpans(this.#telemetry)
  readonly #consumer = new ConsumerSpans(this.#telemetry)
  readonly #keys = keySpans(this.#telemetry)
  readonly #background = new ChannelListener<BackgroundTrace>('stratalog:client:background', (message) => {
    const { run } = message
    message.run = () => context.with(ROOT_CONTEXT, run)
  })

  /** Errors: INVALID_CONFIG naming the option. */
  constructor(config: StratalogInstrumentationConfig = {}) {
    this.setConfig(config)
  }

  /**
   * Calls `work` within a `process` span, for an item from a loop or from `take`. Handlers of `run` do not need this.
   * @param item a record or a job, whose trace the span continues; or a batch or an array, to whose traces it links.
   * Errors: any error of `work`; INVALID_CONFIG naming the argument.
   */
  async process<Result>(item: Received, work: () => Result): Promise<Awaited<Result>> {
    if (typeof item !== 'object' || item === null || !('headers' in item || Symbol.iterator in item)) {
      throw invalidOption('item', item, 'a record, a job, a batch or an array')
    }
    if (typeof work !== 'function') throw invalidOption('work', work, 'a function')
    return await (this.#background.isEnabled ? this.#consumer.process(item, work) : work())
  }

  enable(): void {
    this.setConfig({ enabled: true })
  }

  /** Stops creating spans and headers. Spans that have started still end with their operation. */
  disable(): void {
    this.setConfig({ enabled: false })
  }

  getConfig(): StratalogInstrumentationConfig {
    return { enabled: this.#background.isEnabled }
  }

  /** Errors: INVALID_CONFIG naming the option. */
  setConfig(config: StratalogInstrumentationConfig): void {
    checkOptions('StratalogInstrumentation', config, OPTIONS)
    const { enabled = true } = config
    if (typeof enabled !== 'boolean') throw invalidOption('enabled', enabled, 'true or false')
    for (const part of [this.#producer, this.#consumer, this.#keys, this.#background]) part.setEnabled(enabled)
  }

  setTracerProvider(provider: TracerProvider): void {
    this.#telemetry.tracer = provider.getTracer(NAME, VERSION)
  }

  setMeterProvider(provider: MeterProvider): void {
    this.#telemetry.metrics = createMetrics(provider.getMeter(NAME, VERSION))
  }
}

/** Creates `get` and `history` spans for the reads of a key store. */
function keySpans(telemetry: Telemetry): ChannelListener<ReadMessage> {
  return new ChannelListener<ReadMessage>('stratalog:keys:read', (message) => {
    const { operation: name, topic, startMs } = message
    const attributes = positionAttributes(message)
    const options = { name, topic, startMs, attributes, parent: context.active(), links: [], messageCount: 0 }
    const operation = new Operation(telemetry, 'receive', options)
    if ('error' in message) operation.fail(message.error)
    else operation.end()
  })
}
