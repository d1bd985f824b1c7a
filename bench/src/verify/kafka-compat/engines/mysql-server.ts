/** A MySQL server with a binary log, on loopback and in a temporary directory. */
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { freePorts } from 'stratalog'
import { outputOf } from '../run-process.ts'
import { BackgroundProgram } from './background-program.ts'

export interface MysqlServer extends AsyncDisposable {
  /** The server's port. The user `root` has no password. */
  readonly port: number
  /** @returns the rows of the statements' results, with tabs between columns. */
  query(sql: string): Promise<string[]>
}

const LOW_MEMORY_FLAGS = ['--innodb-buffer-pool-size=32M', '--innodb-redo-log-capacity=8M', '--performance-schema=OFF']

/** Returns the reason why {@link startMysql} cannot work on this machine, or null if it can. */
export async function whyMysqlUnavailable(): Promise<string | null> {
  try {
    const versions = await Promise.all(['mysqld', 'mysql'].map((program) => outputOf([program, '--version'])))
    return versions.some((version) => version.includes('MariaDB'))
      ? 'mysqld or mysql on PATH is MariaDB, not MySQL'
      : null
  } catch {
    return 'MySQL is not installed: mysqld and mysql must be on PATH'
  }
}

export async function startMysql(directory: string): Promise<MysqlServer> {
  const [port = 0] = await freePorts(1)
  const socket = `--socket=${join(directory, 'mysql.sock')}`
  const files = [`--datadir=${join(directory, 'mysql')}`, `--tmpdir=${directory}`, socket]
  const mysqld = ['mysqld', '--no-defaults', `--user=${userInfo().username}`, ...files, ...LOW_MEMORY_FLAGS]
  await outputOf([...mysqld, '--initialize-insecure'])
  const network = ['--bind-address=127.0.0.1', `--port=${port}`, '--mysqlx=OFF']
  const server = new BackgroundProgram([...mysqld, ...network, '--server-id=1', '--log-bin=binlog'])
  const query = async (input: string): Promise<string[]> => {
    const client = ['mysql', '--no-defaults', socket, '--user=root', '--batch', '--skip-column-names']
    return (await outputOf(client, { input })).split('\n').slice(0, -1)
  }
  const stop = (): Promise<void> => server[Symbol.asyncDispose]()
  try {
    await server.waitUntil('it accepted connections', async () => (await query('SELECT 1')).length === 1)
  } catch (error) {
    await stop()
    throw error
  }
  return { port, query, [Symbol.asyncDispose]: stop }
}
