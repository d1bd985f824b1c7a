/**
 * The broker settings that the cluster metadata and backups store under another name than users see. The stored names
 * are part of those formats, and are rejected as input.
 */

const STORED_NAMES: ReadonlyMap<string, string> = new Map([
  ['limits.produce.connection.in.flight.bytes', 'limits.produce.connection.unanswered.bytes'],
  ['limits.produce.in.flight.bytes', 'limits.produce.unanswered.bytes'],
  ['replay.background.bytes.per.second', 'replay.beside.live.bytes.per.second'],
])

const PUBLIC_NAMES: ReadonlyMap<string, string> = new Map([...STORED_NAMES].map(([name, stored]) => [stored, name]))

export function toStoredSettingName(name: string): string {
  return STORED_NAMES.get(name) ?? name
}

export function fromStoredSettingName(storedName: string): string {
  return PUBLIC_NAMES.get(storedName) ?? storedName
}
