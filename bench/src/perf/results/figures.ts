/** Every figure that scenarios measure: title, decimal places, and which way is better. */

export interface Figure {
  readonly title: string
  readonly digits: number
  readonly better: 'higher' | 'lower'
}

const higher = (title: string, digits = 0): Figure => ({ title, digits, better: 'higher' })
const lower = (title: string, digits = 2): Figure => ({ title, digits, better: 'lower' })

export const FIGURES = {
  writeRecordsPerSecond: higher('written records/s'),
  writeMegabytesPerSecond: higher('written MB/s', 1),
  writeServerCpuSecondsPerGigabyte: lower('servers CPU s/GB written'),
  writeClientCpuSecondsPerGigabyte: lower('client CPU s/GB written'),
  writeCpuSecondsPerMillion: lower('CPU s per million written'),
  readRecordsPerSecond: higher('read records/s'),
  readMegabytesPerSecond: higher('read MB/s', 1),
  readServerCpuSecondsPerGigabyte: lower('servers CPU s/GB read'),
  readClientCpuSecondsPerGigabyte: lower('client CPU s/GB read'),
  readCpuSecondsPerMillion: lower('CPU s per million read'),
  jobsPutPerSecond: higher('jobs put/s'),
  jobsTakenPerSecond: higher('taken and done/s, one by one'),
  jobsWorkedPerSecond: higher('done/s by a handler'),
  jobPutCpuMicroseconds: lower('CPU µs a job put', 0),
  jobTakenCpuMicroseconds: lower('CPU µs a job taken and done', 0),
  jobWorkedCpuMicroseconds: lower('CPU µs a job done by a handler', 0),
  commitsPerSecond: higher('commits/s'),
  commitP50Microseconds: lower('p50, µs', 0),
  commitP99Microseconds: lower('p99, µs', 0),
  commitServerCpuMicroseconds: lower('servers CPU µs a commit', 0),
  commitClientCpuMicroseconds: lower('client CPU µs a commit', 0),
  transactionsPerSecond: higher('transactions/s'),
  transactionP50Microseconds: lower('p50, µs', 0),
  transactionP99Microseconds: lower('p99, µs', 0),
  transactionServerCpuMicroseconds: lower('servers CPU µs a transaction', 0),
  transactionClientCpuMicroseconds: lower('client CPU µs a transaction', 0),
  operationsPerSecond: higher('operations/s'),
  megabytesPerSecond: higher('MB/s', 1),
  cpuSecondsPerGigabyte: lower('CPU s/GB'),
  cpuMicrosecondsPerOperation: lower('CPU µs each', 1),
  p50Microseconds: lower('p50 µs', 0),
  p99Microseconds: lower('p99 µs', 0),
  produceP50Microseconds: lower('acknowledged p50, µs', 0),
  produceP99Microseconds: lower('acknowledged p99, µs', 0),
  produceP999Microseconds: lower('acknowledged p99.9, µs', 0),
  endToEndP50Microseconds: lower('read p50, µs', 0),
  endToEndP99Microseconds: lower('read p99, µs', 0),
  endToEndP999Microseconds: lower('read p99.9, µs', 0),
  sendDelayP50Microseconds: lower('of it in the sender p50, µs', 0),
  sendDelayP99Microseconds: lower('of it in the sender p99, µs', 0),
  serverCores: lower('cores, servers'),
  clientCores: lower('cores, clients'),
  unavailableMillisecondsP50: lower('not writable p50, ms', 0),
  unavailableMillisecondsP99: lower('not writable p99, ms', 0),
  unavailableMillisecondsMax: lower('not writable at most, ms', 0),
  lostRecords: lower('records lost', 0),
  repeatedRecords: lower('records repeated', 0),
  restartMilliseconds: lower('restart to every partition in use written, ms', 0),
  createSeconds: lower('topic created, s', 1),
  deleteSeconds: lower('topic deleted, s', 1),
  takeOverMilliseconds: lower('kill of a server to every partition in use written, ms', 0),
  firstRecordsSeconds: lower('first record to every partition, s', 1),
  ledWrittenMilliseconds: lower('every partition of one server written, ms', 0),
  allWrittenMilliseconds: lower('and every other one, ms', 0),
  idleRssMebibytes: lower('servers, idle memory MiB', 0),
  idleFramesPerSecond: lower('frames/s between idle servers', 0),
  writeTimeToBare: lower('time to write, to a bare file'),
  appendCostRatio: lower('CPU s/GB, last to first'),
  appendTimeRatio: lower('time to a bare file, last to first'),
  latencyDriftRatio: lower('acknowledged p99, last to first'),
  memoryMebibytesPerHour: lower("servers' memory grows, MiB/h", 0),
  joinSeconds: lower('members joined, s', 1),
  allGroupsMilliseconds: lower('every group answered, ms', 0),
  compactSeconds: lower('compacted after, s', 1),
  recordsLeftShare: lower('records left, share', 3),
} as const satisfies Record<string, Figure>

export type FigureName = keyof typeof FIGURES

/** Figures with a common name prefix are grouped in tables and plots. */
export interface FigureGroup {
  readonly title: string
  readonly prefixes: readonly string[]
  /** How many plots there are, for the first figures that were measured. */
  readonly plotCount: number
}

/** Each figure belongs to the first group that fits; the last takes the rest. */
export const FIGURE_GROUPS: readonly FigureGroup[] = [
  { title: 'Writing', prefixes: ['write'], plotCount: 2 },
  { title: 'Reading', prefixes: ['read'], plotCount: 2 },
  { title: 'From due to acknowledged', prefixes: ['produce', 'sendDelay'], plotCount: 2 },
  { title: 'From due to read', prefixes: ['endToEnd'], plotCount: 2 },
  { title: 'Without writes', prefixes: ['unavailable', 'lost', 'repeated'], plotCount: 1 },
  { title: 'Jobs', prefixes: ['jobs'], plotCount: 3 },
  { title: 'Commits', prefixes: ['commit'], plotCount: 2 },
  { title: 'The machine', prefixes: ['operations', 'megabytes', 'cpu', 'p50', 'p99'], plotCount: 2 },
  { title: 'Other figures', prefixes: [''], plotCount: 1 },
]

export function figuresOf(group: FigureGroup): FigureName[] {
  return (Object.keys(FIGURES) as FigureName[]).filter((name) => groupOf(name) === group)
}

function groupOf(name: FigureName): FigureGroup | undefined {
  return FIGURE_GROUPS.find(({ prefixes }) => prefixes.some((prefix) => name.startsWith(prefix)))
}
