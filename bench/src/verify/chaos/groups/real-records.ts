/** Record values for consumer group fault-injection runs: lines of real log files, or the demo's flight records. */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readFlights } from 'stratalog'

/**
 * Returns the lines of the `.log` files in `directory`, and throws if there are none. If `directory` is null, returns
 * the demo's flight records.
 */
export async function loadRealisticValues(directory: string | null): Promise<readonly Buffer[]> {
  if (directory === null) return (await readFlights()).map(({ value }) => Buffer.from(value))
  const names = (await readdir(directory)).filter((name) => name.endsWith('.log')).sort()
  const values: Buffer[] = []
  for (const name of names) {
    const lines = (await readFile(join(directory, name), 'utf8')).split('\n')
    for (const line of lines) if (line !== '') values.push(Buffer.from(line))
  }
  if (values.length === 0) throw new Error(`no line in a .log file of ${directory}`)
  return values
}
