/** The temporary views through which one statement reads its topics. */
import { type Engine, quoteName } from '../engine.ts'
import { EVERYTHING, isEverything } from '../query/selection.ts'
import type { ReadRequest, TopicData, TopicSource } from './topic-data.ts'
import { viewQuery } from './topic-view.ts'

export const WHOLE_TOPIC: ReadRequest = {
  selection: EVERYTHING,
  rowBudget: Number.POSITIVE_INFINITY,
  isDescribed: false,
}

export class TopicViews {
  /** By topic. */
  readonly current: Map<string, TopicData> = new Map()
  readonly #engine: Engine
  readonly #source: TopicSource
  /** The topics that were read completely. Later statements reuse their files. */
  readonly #complete = new Map<string, TopicData>()

  constructor(engine: Engine, source: TopicSource) {
    this.#engine = engine
    this.#source = source
  }

  /** Reads a topic, and creates or replaces its view. */
  async create(topic: string, request: ReadRequest): Promise<TopicData> {
    const data = this.#complete.get(topic) ?? (await this.#source.read(topic, request))
    if (isEverything(request.selection) && !data.isCutShort) this.#complete.set(topic, data)
    await this.#define(topic, data)
    this.current.set(topic, data)
    return data
  }

  /** Creates the views again after a rollback. */
  async restore(): Promise<void> {
    for (const [topic, data] of this.current) await this.#define(topic, data)
  }

  async dropAll(): Promise<void> {
    for (const topic of this.current.keys())
      await this.#engine.rows(`DROP VIEW IF EXISTS temp.main.${quoteName(topic)}`)
    this.current.clear()
  }

  async #define(topic: string, { columns, groups }: TopicData): Promise<void> {
    await this.#engine.rows(`CREATE OR REPLACE TEMP VIEW ${quoteName(topic)} AS ${viewQuery(columns, groups)}`)
  }
}
