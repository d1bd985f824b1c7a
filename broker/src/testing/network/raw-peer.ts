/**
 * A raw endpoint of a peer connection, for tests. It sends and receives single frames, including ones that no broker
 * would send.
 */
import { connect, createServer, type Server, type Socket } from 'node:net'
import { until } from '@stratalog/test-support'
import { decodeFrame, encodeFrame, type PeerFrame } from '../../peer/frame-codec.ts'
import type { PeerAddress, PeerIdentity } from '../../peer/peer-network.ts'
import { PROTOCOL_VERSIONS, type ProtocolVersions } from '../../peer/protocol-version.ts'
import { FrameReader } from '../../peer/tcp/frame-reader.ts'

const LIMITS = { frameBytesMax: 512 * 1024 * 1024, headerBytesMax: 64 * 1024 * 1024 }

/** The identity that a raw peer claims. */
export function rawIdentity(brokerId: number, overrides: Partial<PeerIdentity> = {}): PeerIdentity {
  return {
    clusterId: 'c',
    brokerId,
    directoryId: `directory-${brokerId}`,
    runs: ['first'],
    registeredAt: null,
    foundingId: null,
    version: '0.1.0',
    featureLevelMax: 6,
    ...overrides,
  }
}

/** Builds the hello frame that opens a peer connection. */
export function rawHello(
  identity: PeerIdentity,
  channel: 'control' | 'bulk' | 'request' | null,
  versions: ProtocolVersions = PROTOCOL_VERSIONS,
  address: PeerAddress | null = null,
): PeerFrame {
  return { kind: 'hello', hello: { versions, channel, identity, address } }
}

export class RawPeer {
  readonly socket: Socket
  readonly frames: PeerFrame[] = []
  isClosed = false

  constructor(socket: Socket) {
    this.socket = socket
    const reader = new FrameReader(LIMITS, (header, payload) => {
      const decoded = decodeFrame(header, payload)
      if (decoded.kind === 'frame') this.frames.push(decoded.frame)
      return true
    })
    socket.on('data', (chunk: Buffer) => reader.push(chunk))
    socket.on('error', () => undefined)
    socket.on('close', () => {
      this.isClosed = true
    })
  }

  static async dial({ host, port }: PeerAddress): Promise<RawPeer> {
    const socket = connect({ host, port })
    await new Promise((resolve, reject) => socket.once('connect', resolve).once('error', reject))
    return new RawPeer(socket)
  }

  send(frame: PeerFrame): void {
    const { head, payload } = encodeFrame(frame)
    this.socket.write(Buffer.concat([head, ...payload]))
  }

  /** Resolves with the first frame of one of the kinds. */
  async waitForFrame<K extends PeerFrame['kind']>(...kinds: K[]): Promise<Extract<PeerFrame, { readonly kind: K }>> {
    const hasWantedKind = (frame: PeerFrame): frame is Extract<PeerFrame, { readonly kind: K }> =>
      (kinds as string[]).includes(frame.kind)
    const find = () => this.frames.find(hasWantedKind)
    await until(() => find() !== undefined, `a frame of kind ${kinds.join(' or ')}`)
    return find()!
  }

  /** Resolves when the connection has closed. */
  waitForClose(): Promise<void> {
    return until(() => this.isClosed, 'the end of the connection')
  }
}

/** Accepts peer connections as a broker would. The test itself reads and sends all frames. */
export class RawListener {
  readonly peers: RawPeer[] = []
  readonly #server: Server

  private constructor(accept: (peer: RawPeer) => void) {
    this.#server = createServer((socket) => {
      const peer = new RawPeer(socket)
      this.peers.push(peer)
      accept(peer)
    })
  }

  /** @param accept called for each connection */
  static async start(accept: (peer: RawPeer) => void): Promise<RawListener> {
    const listener = new RawListener(accept)
    await new Promise<void>((resolve) => listener.#server.listen(0, '127.0.0.1', resolve))
    return listener
  }

  get address(): PeerAddress {
    const address = this.#server.address()
    return { host: '127.0.0.1', port: typeof address === 'object' && address !== null ? address.port : 0 }
  }

  close(): void {
    this.#server.close()
    for (const { socket } of this.peers) socket.destroy()
  }
}
