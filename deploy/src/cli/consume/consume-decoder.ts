/** Creates the record format and the decoder of `stratalog consume` and `stratalog key`. */

import type { Client } from '@stratalog/client'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { type PrintableRecord, type RecordFormat, recordFormat } from '../output/record-format.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'
import type { RegistryCommandOptions } from '../schema/open-registry.ts'
import { OutputDecoder } from '../schema/output-decoder.ts'
import type { ConsumeOptions } from './consume-request.ts'

export type PrintOptions = RegistryCommandOptions & Pick<ConsumeOptions, 'decode' | 'format' | 'follow' | 'quiet'>
export type ConsumeDecoder = OutputDecoder<PrintableRecord>

/** Errors: `USAGE`. */
export function formatOf({ format, output }: PrintOptions): RecordFormat {
  return recordFormat(format ?? (output === 'table' ? 'text' : 'json'))
}

/** With `--follow` it waits for an unavailable registry, as the command does for a broker. */
export function createDecoder(
  client: Client,
  options: PrintOptions,
  { decodedParts }: RecordFormat,
  signal: AbortSignal,
): ConsumeDecoder {
  const onOutage = ({ message }: Error): void => {
    if (options.quiet !== true) writeDiagnostic(`${escapeLine(message)}; retrying\n`)
  }
  return new OutputDecoder(client, options, {
    parts: decodedParts,
    describe: ({ topic, partition, offset }: PrintableRecord) => `${topic}-${partition} at offset ${offset}`,
    signal,
    onOutage: options.follow ? onOutage : undefined,
  })
}
