/** Every figure (metric) that scenarios measure: title, decimal places, and whether higher or lower is better. */

export interface Figure {
  readonly title: string
  readonly digits: number
  readonly better: 'higher' | 'lower'
}

const higher = (title: string, digits = 0): Figure => ({ title, digits, better: 'higher' })
const lower = (title: string, digits = 2): Figure => ({ title, digits, better: 'lower' })

export const FIGURES = {
  mixRate: higher('records/s'),
  mixRecordsPerCore: higher('records/s per core of the brokers'),
  countSystemCalls: lower('reads and writes', 1),
  countRaftMessages: lower('Raft messages', 1),
  countAllocatedKibibytes: lower('KiB allocated', 0),
  writeRecordsPerSecond: higher('written records/s'),
  writeMegabytesPerSecond: higher('written MB/s', 1),
  writeServerCpuSecondsPerGigabyte: lower('server CPU s/GB written'),
  writeClientCpuSecondsPerGigabyte: lower('client CPU s/GB written'),
  writeCpuSecondsPerMillion: lower('CPU s per million written'),
  readRecordsPerSecond: higher('read records/s'),
  readMegabytesPerSecond: higher('read MB/s', 1),
  readServerCpuSecondsPerGigabyte: lower('server CPU s/GB read'),
  readClientCpuSecondsPerGigabyte: lower('client CPU s/GB read'),
  readCpuSecondsPerMillion: lower('CPU s per million read'),
  featureTimeRatio: lower('time, to the peer'),
  featureCpuRatio: lower('CPU time, to the peer'),
  featureMilliseconds: lower('time, ms', 0),
  featurePeakRssMebibytes: lower('peak RSS of the client, MiB', 0),
  jobFirstMilliseconds: lower('first job, ms', 0),
  jobP50Milliseconds: lower('put to start p50, ms', 1),
  jobP99Milliseconds: lower('put to start p99, ms', 1),
  keyCallsPerSecond: higher('calls/s'),
  keyP50Microseconds: lower('p50, µs', 0),
  keyP99Microseconds: lower('p99, µs', 0),
  keyServerCpuMicroseconds: lower('server CPU µs per call', 0),
  keyClientCpuMicroseconds: lower('client CPU µs per call', 0),
  indexReadsPerLookup: lower('batch reads per lookup'),
  indexReadKibibytesPerLookup: lower('KiB read per lookup', 1),
  indexAnonymousRssMebibytes: lower('RssAnon, MiB', 0),
  indexKeysPerSecond: higher('keys indexed/s'),
  indexBytesPerKey: lower('index bytes per key', 1),
  operationsPerSecond: higher('operations/s'),
  megabytesPerSecond: higher('MB/s', 1),
  cpuSecondsPerGigabyte: lower('CPU s/GB'),
  cpuMicrosecondsPerOperation: lower('CPU µs per operation', 1),
  p50Microseconds: lower('p50 µs', 0),
  p99Microseconds: lower('p99 µs', 0),
  produceP50Microseconds: lower('write p50, µs', 0),
  produceP99Microseconds: lower('write p99, µs', 0),
  produceP999Microseconds: lower('write p99.9, µs', 0),
  endToEndP50Microseconds: lower('end-to-end p50, µs', 0),
  endToEndP99Microseconds: lower('end-to-end p99, µs', 0),
  endToEndP999Microseconds: lower('end-to-end p99.9, µs', 0),
  endToEndMeanMicroseconds: lower('end-to-end mean, µs', 0),
  sendDelayP50Microseconds: lower('sender delay p50, µs', 0),
  sendDelayP99Microseconds: lower('sender delay p99, µs', 0),
  serverCpuMicrosecondsPerRecord: lower('server CPU µs per record', 0),
  serverCores: lower('cores, servers'),
  clientCores: lower('cores, clients'),
  busyPercent: lower('CPU busy, %', 0),
  stallMillisecondsMax: lower('longest stall, ms', 0),
  stallRequestMilliseconds: lower('Metadata request p50, ms', 0),
  worstPartitionP99Microseconds: lower('worst partition p99, µs', 0),
  p99RatioToHealthy: lower('that p99, to healthy'),
  longestWriteMilliseconds: lower('longest write, ms', 0),
  longestCommitMilliseconds: lower('longest offset commit, ms', 0),
  metadataChangeMilliseconds: lower('topic creation, ms', 0),
  unavailableMillisecondsP50: lower('write outage p50, ms', 0),
  unavailableMillisecondsP99: lower('write outage p99, ms', 0),
  unavailableMillisecondsMax: lower('longest write outage, ms', 0),
  lostRecords: lower('records lost', 0),
  repeatedRecords: lower('records duplicated', 0),
  soakPeakRssMebibytes: lower('peak RSS, MiB', 0),
  soakHeapRatio: lower('heap'),
  soakDescriptorRatio: lower('descriptors'),
  soakFileRatio: lower('files'),
  soakRestartRatio: lower('restart time'),
  volumeWritesPerSecond: lower('writes/s per volume', 0),
  volumeElections: lower('elections', 0),
  volumeRestartSeconds: lower('restart until every partition is written, s', 1),
  compactSeconds: lower('compacted after, s', 1),
  tierUploadCpuSeconds: lower('broker CPU s/GiB uploaded', 1),
  tierDownloadCpuSeconds: lower('broker CPU s/GiB downloaded and served', 1),
  tierUploadRequests: lower('requests per GiB uploaded', 0),
  tierDownloadRequests: lower('requests per GiB downloaded', 0),
  tierFirstRecordMilliseconds: lower('first record, ms', 0),
  importMegabytesPerSecond: higher('MB/s'),
  importPeakRssMebibytes: lower('peak RSS, MiB', 0),
  importCutoverSeconds: lower('cutover, s', 1),
  tableRecordsPerSecond: higher('records/s'),
  tableCpuSecondsPerMillion: lower('CPU s per million'),
  tablePeakRssMebibytes: lower('peak RSS, MiB', 0),
  tableCommits: lower('commits', 0),
  tableReadP50Milliseconds: lower('query p50, ms', 0),
  tableReadMaxMilliseconds: lower('query maximum, ms', 0),
  freshnessP50Seconds: lower('queryable after, p50, s'),
  freshnessMaxSeconds: lower('queryable after, maximum, s'),
  freshnessMerges: lower('merges', 0),
  freshnessSweeps: lower('sweeps', 0),
  recordsLeftShare: lower('records left, share', 3),
} as const satisfies Record<string, Figure>

export type FigureName = keyof typeof FIGURES

/** Figures with a common name prefix are grouped in tables and plots. */
export interface FigureGroup {
  readonly title: string
  readonly prefixes: readonly string[]
  /** Only the first `plotCount` measured figures of the group are plotted. */
  readonly plotCount: number
  /** Only the first `readmeCount` measured figures of the group are shown in bench/README.md. */
  readonly readmeCount: number
  /** bench/README.md shows it too, and it comes first if the machine was disturbed. */
  readonly cpuFigure?: FigureName
}

/** Each figure belongs to the first group with a matching prefix. The last group matches every name. */
export const FIGURE_GROUPS: readonly FigureGroup[] = [
  { title: 'Rate', prefixes: ['mixRate'], plotCount: 1, readmeCount: 1 },
  { title: 'Records per core', prefixes: ['mixRecords'], plotCount: 1, readmeCount: 1 },
  { title: 'Work of the brokers for 1,000 records', prefixes: ['count'], plotCount: 0, readmeCount: 0 },
  {
    title: 'Writing',
    prefixes: ['write'],
    plotCount: 2,
    readmeCount: 1,
    cpuFigure: 'writeServerCpuSecondsPerGigabyte',
  },
  { title: 'Reading', prefixes: ['read'], plotCount: 2, readmeCount: 1, cpuFigure: 'readServerCpuSecondsPerGigabyte' },
  { title: 'Write latency', prefixes: ['produce', 'sendDelay'], plotCount: 2, readmeCount: 2 },
  { title: 'End-to-end latency', prefixes: ['endToEnd'], plotCount: 2, readmeCount: 2 },
  { title: 'CPU time', prefixes: ['serverCpu'], plotCount: 1, readmeCount: 1 },
  { title: 'Availability', prefixes: ['unavailable', 'lost', 'repeated'], plotCount: 1, readmeCount: 3 },
  {
    title: 'Disk faults',
    prefixes: ['worstPartition', 'p99Ratio', 'longestWrite', 'longestCommit', 'metadataChange'],
    plotCount: 0,
    readmeCount: 5,
  },
  { title: 'Volumes', prefixes: ['volume'], plotCount: 0, readmeCount: 3 },
  { title: 'Growth', prefixes: ['soak'], plotCount: 0, readmeCount: 5 },
  { title: 'Event loop', prefixes: ['stall'], plotCount: 0, readmeCount: 2 },
  { title: 'Features', prefixes: ['feature'], plotCount: 0, readmeCount: 4 },
  { title: 'Calls by key', prefixes: ['key'], plotCount: 0, readmeCount: 3 },
  { title: 'Key index', prefixes: ['index'], plotCount: 0, readmeCount: 5 },
  { title: 'Bucket transfers', prefixes: ['tierUpload', 'tierDownload', 'tierFirst'], plotCount: 0, readmeCount: 5 },
  { title: 'Import', prefixes: ['import'], plotCount: 0, readmeCount: 3 },
  { title: 'Reading a table', prefixes: ['tableRead'], plotCount: 0, readmeCount: 2 },
  { title: 'Writing a table', prefixes: ['table'], plotCount: 0, readmeCount: 4 },
  { title: 'Table freshness', prefixes: ['freshness'], plotCount: 0, readmeCount: 4 },
  { title: 'Operations', prefixes: ['operations', 'megabytes', 'cpu', 'p50', 'p99'], plotCount: 2, readmeCount: 0 },
  { title: 'Other figures', prefixes: [''], plotCount: 1, readmeCount: 0 },
]

export function figuresOf(group: FigureGroup): FigureName[] {
  return (Object.keys(FIGURES) as FigureName[]).filter((name) => groupOf(name) === group)
}

function groupOf(name: FigureName): FigureGroup | undefined {
  return FIGURE_GROUPS.find(({ prefixes }) => prefixes.some((prefix) => name.startsWith(prefix)))
}
