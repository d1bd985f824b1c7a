/**
 * The demo's records: 20,000 flights of January to March 2001, from the on-time statistics of the US Bureau of
 * Transportation Statistics, as chosen by the authors of vega-datasets (`flights-20k.json`). See `data/README.md`.
 */
import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { brotliDecompress } from 'node:zlib'
import { invariant, partitionForKey } from '@stratalog/proto'

/** Key: airport code of the origin. Value: the flight as JSON. */
export interface FlightRecord {
  readonly key: string
  readonly value: string
}

export const FLIGHT_COUNT = 20_000

/** Reads the flights, in order of departure. */
export async function readFlights(): Promise<FlightRecord[]> {
  const packed = await readFile(new URL('../../../data/flights.json.br', import.meta.url))
  const text = (await promisify(brotliDecompress)(packed)).toString()
  const flights = JSON.parse(text) as readonly { readonly origin: string }[]
  invariant(flights.length === FLIGHT_COUNT, 'the dataset must hold 20,000 flights')
  return flights.map((flight) => ({ key: flight.origin, value: JSON.stringify(flight) }))
}

/**
 * Returns the flights that an interrupted load did not send.
 * @param counts the number of records in each partition. A partition's flights are written in order, so the count tells
 * which ones it has.
 */
export function missingFlights(flights: readonly FlightRecord[], counts: readonly number[]): FlightRecord[] {
  const remainingCounts = [...counts]
  return flights.filter(({ key }) => {
    const partition = partitionForKey(Buffer.from(key), remainingCounts.length)
    const isPresent = (remainingCounts[partition] ?? 0) > 0
    if (isPresent) remainingCounts[partition] = (remainingCounts[partition] ?? 0) - 1
    return !isPresent
  })
}
