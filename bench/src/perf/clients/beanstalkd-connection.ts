/**
 * A minimal client for Beanstalkd's protocol (doc/protocol.txt of its distribution). Commands may be pipelined;
 * responses arrive in order.
 */
import { once } from 'node:events'
import { createConnection, type Socket } from 'node:net'

/** A server response: its first line without the terminator, and the job body if one follows. */
export interface BeanstalkdReply {
  readonly line: string
  readonly job: Buffer | null
}

const LINE_END = '\r\n'
/** Matches `RESERVED id bytes`. Among the responses to the commands used here, only this one is followed by a job. */
const RESERVED_LINE_PATTERN = /^RESERVED \d+ (\d+)$/

/** Splits the server's byte stream into responses. */
export class ReplySplitter {
  #unparsedBytes: Buffer = Buffer.alloc(0)

  /** @returns the responses that are complete with this chunk */
  push(chunk: Buffer): BeanstalkdReply[] {
    const bytes = this.#unparsedBytes.length === 0 ? chunk : Buffer.concat([this.#unparsedBytes, chunk])
    const replies: BeanstalkdReply[] = []
    let position = 0
    for (;;) {
      const lineEnd = bytes.indexOf(LINE_END, position)
      if (lineEnd === -1) break
      const line = bytes.toString('latin1', position, lineEnd)
      const jobStart = lineEnd + LINE_END.length
      const jobBytes = RESERVED_LINE_PATTERN.exec(line)?.[1]
      if (jobBytes === undefined) {
        replies.push({ line, job: null })
        position = jobStart
        continue
      }
      const jobEnd = jobStart + Number(jobBytes)
      if (bytes.length < jobEnd + LINE_END.length) break
      replies.push({ line, job: bytes.subarray(jobStart, jobEnd) })
      position = jobEnd + LINE_END.length
    }
    this.#unparsedBytes = bytes.subarray(position)
    return replies
  }
}

interface Waiter {
  readonly resolve: (reply: BeanstalkdReply) => void
  readonly reject: (error: Error) => void
}

export class BeanstalkdConnection {
  readonly #socket: Socket
  readonly #splitter = new ReplySplitter()
  readonly #waiters: Waiter[] = []
  #isCorked = false

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.on('data', (chunk: Buffer) => {
      for (const reply of this.#splitter.push(chunk)) this.#waiters.shift()?.resolve(reply)
    })
    socket.on('error', (error) => this.#fail(error))
    socket.on('close', () => this.#fail(new Error('beanstalkd closed the connection')))
  }

  static async open(address: string): Promise<BeanstalkdConnection> {
    const [host, port] = address.split(':')
    const socket = createConnection({ host, port: Number(port), noDelay: true })
    await once(socket, 'connect')
    return new BeanstalkdConnection(socket)
  }

  /** Sends a command, followed by the job body if given. Rejects if the response does not begin with `expected`. */
  async call(command: string, expected: string, job: Buffer | null = null): Promise<BeanstalkdReply> {
    this.#corkForThisTick()
    this.#socket.write(command + LINE_END)
    if (job !== null) {
      this.#socket.write(job)
      this.#socket.write(LINE_END)
    }
    const reply = await new Promise<BeanstalkdReply>((resolve, reject) => this.#waiters.push({ resolve, reject }))
    if (!reply.line.startsWith(expected)) throw new Error(`${command}: ${reply.line}`)
    return reply
  }

  close(): void {
    this.#socket.destroy()
  }

  /** Commands of one tick are sent in one write. */
  #corkForThisTick(): void {
    if (this.#isCorked) return
    this.#isCorked = true
    this.#socket.cork()
    setImmediate(() => {
      this.#isCorked = false
      this.#socket.uncork()
    })
  }

  #fail(error: Error): void {
    for (const waiter of this.#waiters.splice(0)) waiter.reject(error)
  }
}
