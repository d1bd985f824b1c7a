/**
 * Assembles the schema registry of one broker.
 *
 * ```
 *  request ── reads, writes ── worker thread: parse, compare
 *                  │
 *                link ── this broker's copy of the registry
 *                  │ changes, commands
 *                host, on the leader of __stratalog_schemas
 * ```
 */
import { RecordValidator } from './record-validator.ts'
import { RecordCodecs } from './records/record-codecs.ts'
import { RegistryHost } from './registry-host.ts'
import { RegistryLink } from './registry-link.ts'
import { RegistryReads } from './registry-reads.ts'
import { RegistrySettings } from './registry-settings.ts'
import { RegistryWrites } from './registry-writes.ts'
import { SchemaChecks } from './schema-checks.ts'
import type { SchemaOptions } from './schema-options.ts'
import { SubjectAuthorizer } from './subject-authorizer.ts'
import { type SchemaTaskRunner, SchemaThread } from './worker/schema-thread.ts'

export class SchemaServices {
  readonly host: RegistryHost
  readonly link: RegistryLink
  readonly reads: RegistryReads
  readonly records: RecordCodecs
  readonly writes: RegistryWrites
  readonly settings: RegistrySettings
  readonly #checkThread: SchemaTaskRunner
  readonly validator: RecordValidator
  /** Separate, so that registrations do not delay producers. */
  readonly #validationThread = new SchemaThread('schema-validation')

  constructor(options: SchemaOptions, checkThread: SchemaTaskRunner = new SchemaThread('schema-checks')) {
    this.#checkThread = checkThread
    this.host = new RegistryHost(options)
    this.link = new RegistryLink(options)
    const authorizer = new SubjectAuthorizer(options.access)
    const parts = { ...options, link: this.link, authorizer, checks: new SchemaChecks(this.#checkThread) }
    this.reads = new RegistryReads(parts)
    this.records = new RecordCodecs(parts, this.reads)
    this.writes = new RegistryWrites(parts)
    this.settings = new RegistrySettings(parts)
    this.validator = new RecordValidator(this.link, this.#validationThread, options)
  }

  close(): void {
    this.records.close()
    this.link.close()
    this.host.close()
    this.#checkThread.close()
    this.#validationThread.close()
  }
}
