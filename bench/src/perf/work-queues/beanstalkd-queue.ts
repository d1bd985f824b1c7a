/** Beanstalkd over one connection, with pipelined commands. */
import { BeanstalkdConnection } from '../clients/beanstalkd-connection.ts'
import { type OpenWorkQueue, workByPolling } from './work-queue.ts'

const TIME_TO_RUN_S = 600

export const openBeanstalkdQueue: OpenWorkQueue = async ({ address, queue }) => {
  const connection = await BeanstalkdConnection.open(address)
  await connection.call(`use ${queue}`, 'USING')
  await connection.call(`watch ${queue}`, 'WATCHING')
  const takeOne = async (): Promise<Buffer> => {
    const { line, job } = await connection.call('reserve', 'RESERVED')
    await connection.call(`delete ${line.split(' ')[1]}`, 'DELETED')
    return job!
  }
  return {
    put: async (value) => void (await connection.call(`put 0 0 ${TIME_TO_RUN_S} ${value.length}`, 'INSERTED', value)),
    takeOne,
    work: (prefetch, handle) => workByPolling(prefetch, takeOne, handle),
    [Symbol.asyncDispose]: async () => connection.close(),
  }
}
