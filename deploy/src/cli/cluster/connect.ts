/** Creates the client for a command from its options, and closes it afterwards. */
import {
  type Client,
  type ClientOptions,
  createClient,
  type Logger,
  type Notice,
  SILENT_LOGGER,
} from '@stratalog/client'
import type { LocalOptions, OutputFormat } from '../output/printer.ts'
import { printWarning } from '../output/warning.ts'
import { type AccessOptions, resolveClusterAccess } from './cluster-access.ts'

/** The options of every command that connects to a cluster, and the command's own switches. */
export type ClusterOptions<Switch extends string = never> = LocalOptions<Switch> & AccessOptions & RequestOptions

interface RequestOptions {
  /** Deadline of a call, ms. */
  readonly timeout?: number
}

export async function withClient<Result>(
  options: ClusterOptions,
  action: (client: Client) => Promise<Result>,
): Promise<Result> {
  const clientOptions: ClientOptions = {
    clientId: 'stratalog-command',
    logger: warningsOnly(options.output),
    ...resolveClusterAccess(options, process.env),
    ...(options.timeout === undefined ? {} : { requestTimeoutMs: options.timeout }),
  }
  await using client = createClient(clientOptions)
  return await action(client)
}

/** Prints client log entries that have a code and a hint as warnings, and drops the rest. */
function warningsOnly(format: OutputFormat): Logger {
  const warn = (details: object, message = ''): void => {
    const { code, hint } = details as Partial<Notice>
    // `queue run` reports its failed jobs itself.
    if (code === 'JOB_FAILED') return
    if (typeof code === 'string' && typeof hint === 'string') printWarning({ code, message, hint }, format)
  }
  return { ...SILENT_LOGGER, warn }
}
