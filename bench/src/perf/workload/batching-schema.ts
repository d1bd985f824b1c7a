/** The client batching settings in workload files. */
import { z } from 'zod'

const KIBIBYTE = 1024

/** Parses the settings into a `Batching`. Workload files give the batch size in KiB, which is converted to bytes. */
export const batchingSchema = z
  .strictObject({
    batchKibibytesMax: z.number().positive().default(1024),
    lingerMs: z.number().min(0).default(5),
    inFlightMax: z.int().min(1).max(5).default(5),
    compression: z.enum(['none', 'gzip', 'lz4', 'zstd']).default('none'),
  })
  .prefault({})
  .transform(({ batchKibibytesMax, ...rest }) => ({ ...rest, batchBytesMax: batchKibibytesMax * KIBIBYTE }))
