/** Builds a record from the inputs of the produce dialog. */

const LINE_END = /\r\n?|\n/g

export interface RecordInputs {
  /** Empty = no key. */
  readonly key: string
  /** Null = a tombstone. */
  readonly value: string | null
  /** One `NAME=VALUE` per line. */
  readonly headers: string
  /** Null = chosen by the broker. */
  readonly partition: number | null
}

/** A record in the form that both the HTTP API and `stratalog produce --format jsonl` accept. */
export interface TextRecord {
  readonly key?: string
  readonly value: string | null
  readonly headers?: { readonly key: string; readonly value: string }[]
  readonly partition?: number
}

/** Returns the record, or a sentence that describes the invalid input. */
export function parseNewRecord({ key, value, headers, partition }: RecordInputs): TextRecord | string {
  const lines = headers.split('\n')
  const invalidIndex = lines.findIndex((line) => line !== '' && line.indexOf('=') < 1)
  if (invalidIndex >= 0) return `Line ${invalidIndex + 1} of Headers must be NAME=VALUE.`
  const parsedHeaders = lines.filter((line) => line !== '').map(parseHeader)
  return {
    ...(key === '' ? {} : { key }),
    value,
    ...(parsedHeaders.length === 0 ? {} : { headers: parsedHeaders }),
    ...(partition === null ? {} : { partition }),
  }
}

function parseHeader(line: string): { readonly key: string; readonly value: string } {
  const separatorIndex = line.indexOf('=')
  return { key: line.slice(0, separatorIndex), value: line.slice(separatorIndex + 1) }
}

/** The subjects with which the key and the value are encoded; without one, the text is stored as it is. */
export type RecordSubjects = Readonly<Partial<Record<'key' | 'value', string>>>

/**
 * Returns the record's JSON, or an error for the user. A key or value with a subject is embedded as it was typed, so
 * that its numbers keep all their digits.
 */
export function newRecordText(record: TextRecord, subjects: RecordSubjects): string | Error {
  const members: string[] = []
  for (const [name, content] of Object.entries(record)) {
    const subject = (name === 'key' || name === 'value') && content !== null ? subjects[name] : undefined
    if (subject === undefined) {
      members.push(`"${name}":${JSON.stringify(content)}`)
      continue
    }
    try {
      JSON.parse(content)
    } catch {
      return new Error(`The ${name} must be JSON to be encoded. Put a string in double quotes.`)
    }
    members.push(`"${name}":${content.replace(/\s*[\r\n]\s*/g, ' ')}`)
  }
  return `{${members.join(',')}}`
}

/** A text area turns every line end into LF. Restores those of the stored text, counting from both of its ends. */
export function withLineEndsOf(stored: string, edited: string): string {
  const [before, after] = [stored.split(LINE_END), edited.split(LINE_END)]
  const ends = stored.match(LINE_END) ?? ['\n']
  const firstChange = after.findIndex((line, index) => line !== before[index])
  const endAt = (index: number): string =>
    ends[firstChange < 0 || index < firstChange ? index : index + before.length - after.length] ?? ends[0]
  return after.reduce((text, line, index) => text + endAt(index - 1) + line)
}
