/** Decodes the values of jobs that carry a schema id, for printing. The key of a job is always text. */
import type { Client } from '@stratalog/client'
import { type EncodedRecord, OutputDecoder } from '../schema/output-decoder.ts'
import type { DecodeFlags } from '../schema/registry-options.ts'
import type { DecodedValue } from './job-output.ts'
import type { QueueOptions } from './open-queue.ts'

export type JobPrintOptions<Switch extends string = never> = QueueOptions<Switch> & DecodeFlags

type JobContent = Omit<EncodedRecord, 'key'> & { readonly id: string }

export class JobDecoder {
  readonly #decoder: OutputDecoder<EncodedRecord & JobContent>

  constructor(client: Client, options: JobPrintOptions) {
    this.#decoder = new OutputDecoder(client, options, { parts: ['value'], describe: ({ id }) => `job ${id}` })
  }

  /** Errors: those of the registry. */
  async decode<Job extends JobContent>(job: Job): Promise<Job & DecodedValue> {
    const { id, value, headers } = job
    return { ...job, decoded: (await this.#decoder.decode({ id, key: null, value, headers }))?.value ?? null }
  }

  async *decodeAll<Job extends JobContent>(jobs: AsyncIterable<Job>): AsyncGenerator<Job & DecodedValue> {
    for await (const job of jobs) yield await this.decode(job)
  }

  /** Prints one warning if any job could not be decoded. */
  [Symbol.dispose](): void {
    this.#decoder[Symbol.dispose]()
  }
}
