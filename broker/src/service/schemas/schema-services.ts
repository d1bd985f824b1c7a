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
import { auditMethods } from '../../security/audited-methods.ts'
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
    this.#auditChanges(options)
  }

  /** RegistryWrites logs a registration itself, because most of them find an existing version. */
  #auditChanges({ audit }: SchemaOptions): void {
    auditMethods(audit, this.writes, {
      deleteVersion: (subject, version, permanent) => ({ change: 'schema-deleted', subject, version, permanent }),
      deleteSubject: (subject, permanent) => ({ change: 'subject-deleted', subject, permanent }),
      restore: () => ({ change: 'schemas-restored', isRepeated: true }),
    })
    auditMethods(audit, this.settings, {
      setConfig: (subject, config) => ({ change: 'schema-config-changed', subject, config }),
      deleteConfig: (subject) => ({ change: 'schema-config-deleted', subject }),
      setMode: (subject, mode) => ({ change: 'schema-mode-changed', subject, mode }),
      deleteMode: (subject) => ({ change: 'schema-mode-deleted', subject }),
    })
  }

  close(): void {
    this.records.close()
    this.link.close()
    this.host.close()
    this.#checkThread.close()
    this.#validationThread.close()
  }
}
