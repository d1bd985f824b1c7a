/** The simulated bucket's content. It checks the invariants whenever a request changes it. */
import type { PutOptions } from '@stratalog/bucket'
import { MemoryStore } from '@stratalog/bucket/testing'
import { checkLocation, type TableHead, type TableMetadata } from '@stratalog/iceberg'
import { TableInspector, VERSION_FILE } from '@stratalog/iceberg/testing'
import { parseVerbatim } from '@stratalog/proto/exact-json'
import { MetadataChecker } from './metadata-checker.ts'
import type { ModelLog } from './model-log.ts'
import { RecordChecker } from './record-checker.ts'
import type { SimOptions } from './sim-options.ts'
import { check, type SimWorld } from './sim-world.ts'

export class CheckedStore extends MemoryStore {
  readonly inspector: TableInspector = new TableInspector(this)
  readonly records: RecordChecker
  /** The committed versions. */
  readonly history: Map<number, TableHead> = new Map()
  head: TableHead | null = null
  /** Whether the other engine makes the current requests. */
  isForeign = false
  /** The old versions that were created again after their deletion. */
  readonly recreated: TableHead[] = []
  readonly #world: SimWorld
  readonly #metadata: MetadataChecker
  #neededKeys: ReadonlySet<string> = new Set()

  constructor(world: SimWorld, log: ModelLog, { pageKeysMax, tableLimits, retentionMs }: SimOptions) {
    super({ nowMs: () => world.nowMs, pageKeysMax })
    this.#world = world
    this.records = new RecordChecker(log)
    this.#metadata = new MetadataChecker(this.inspector, tableLimits, retentionMs)
  }

  override put(key: string, body: Buffer, options?: PutOptions): Promise<void> {
    const before = this.objects.get(key)
    const result = super.put(key, body, options)
    if (this.objects.get(key) === before || key.endsWith('version-hint.text')) return result
    this.#guard(() => {
      check(before?.body.equals(body) ?? true, 'files-immutable', () => `${key} was replaced`)
      if (before === undefined && VERSION_FILE.test(key)) this.#checkVersion(key, body.toString())
    })
    return result
  }

  override delete(key: string): Promise<void> {
    const isNeeded = this.#neededKeys.has(key) || key === this.head?.key
    this.#guard(() => check(!isNeeded, 'needed-files-kept', () => `${key} was deleted`))
    return super.delete(key)
  }

  #checkVersion(key: string, text: string): void {
    const previous = this.head
    const head = this.inspector.head()!
    if (head.version === previous?.version) {
      const metadata = parseVerbatim(text) as TableMetadata
      this.recreated.push({ version: Number(/\d+/.exec(key)), key, text, metadata })
      return
    }
    this.head = head
    this.history.set(head.version, head)
    this.#neededKeys = this.inspector.neededKeys(head)
    for (const key of this.#neededKeys) check(this.objects.has(key), 'needed-files-exist', () => `${key} is missing`)
    this.#metadata.checkVersion(previous, head, this.isForeign)
    this.records.checkVersion(this.inspector.rows(head), checkLocation({ store: this, url: this.url }, head))
  }

  #guard(run: () => void): void {
    try {
      run()
    } catch (error) {
      this.#world.fail(error)
    }
  }
}
