/**
 * The network between simulated brokers, with its faults, and each process's view of it.
 *
 * Links that a fault has cut are tracked separately from powered-off hosts, so that repairing one does not affect the
 * other. Each delivery runs as an event in the receiving process (`process.runEvent`). So a dead process receives
 * nothing, and a paused process receives its messages when it resumes.
 */
import type { Message } from 'raft-ts'
import type {
  PeerAddress,
  PeerIdentity,
  PeerListener,
  PeerNetwork,
  PeerResponse,
  PeerRoute,
} from '../../peer/peer-network.ts'
import { SimPeerNetwork } from '../network/sim-peer-network.ts'
import type { SimNetworkFaults, WideAreaLink } from '../network/sim-peer-types.ts'
import type { SimPeers } from '../network/sim-peers.ts'
import type { ObservedBroker } from './observed-broker.ts'
import type { Observer } from './observer.ts'
import type { PeerLink } from './options.ts'
import { START_MS } from './sim-clock.ts'
import type { SimProcess } from './sim-process.ts'
import type { World } from './world.ts'

/** A broker's peer address. */
export function peerAddressOf(brokerId: number): PeerAddress {
  return { host: 'sim', port: brokerId }
}

/** A host as the network sees it. */
export interface NetworkHost extends ObservedBroker {
  readonly observer: Observer
  /** A broker with a site exits when it learns of its removal. Others keep running, and must be kept out. */
  readonly site: string | undefined
  /** Whether the host has lost power. In that case, peers are not notified that its process is gone. */
  readonly isPoweredOff: boolean
}

/** The link between two sites. */
export interface SiteLink extends WideAreaLink {
  /** Brokers with ids up to this number are on one side. */
  readonly firstSiteSize: number
  readonly isCut: boolean
}

/** The network of a simulated cluster. */
export class SimNetwork {
  sentCount = 0
  readonly #brokerIds: readonly number[]
  readonly #peers: SimPeerNetwork
  readonly #cutLinks = new Set<string>()
  /** For each powered-off host, the endpoint of its last process. */
  readonly #poweredOff = new Map<number, SimPeers>()
  #siteLink: SiteLink | null = null

  constructor(world: World, link: PeerLink, brokerIds: readonly number[]) {
    // 104 identifies the network's own stream of random numbers.
    const random = world.random(104)
    this.#brokerIds = brokerIds
    this.#peers = new SimPeerNetwork({
      clock: {
        nowMs: () => START_MS + world.now,
        monotonicMs: () => world.now,
        schedule: (delayMs, task) => {
          let isActive = true
          world.after(Math.ceil(delayMs), () => {
            if (isActive) task()
          })
          return () => {
            isActive = false
          }
        },
        every: (intervalMs, task) => {
          let isActive = true
          const scheduleNext = (): void =>
            world.after(intervalMs, () => {
              if (!isActive) return
              scheduleNext()
              task()
            })
          scheduleNext()
          return () => {
            isActive = false
          }
        },
      },
      random: () => random.next(),
    })
    this.setConditions(link)
  }

  /**
   * Creates the network endpoint of a starting process.
   * @param queuesMessages whether Raft messages wait for a flush, as those of real connections do.
   */
  open(broker: NetworkHost, process: SimProcess, identity: () => PeerIdentity, queuesMessages: boolean): PeerNetwork {
    const previousEndpoint = this.#poweredOff.get(broker.id)
    this.#poweredOff.delete(broker.id)
    this.#applyCuts()
    // The host has rebooted, and resets the connections that its peers still hold.
    if (previousEndpoint !== undefined) this.#peers.leave(previousEndpoint)
    const peers = this.#peers.create(identity, broker.id)
    process.onDeath(() => {
      if (broker.isPoweredOff) {
        this.#poweredOff.set(broker.id, peers)
        this.#applyCuts()
      }
      peers.crash()
    })
    return new ProcessEndpoint(this, peers, broker, process, queuesMessages)
  }

  /** Sets the network conditions for subsequent messages. */
  setConditions({ loss, duplication, delayMaxMs, reorders, bytesPerSecond }: PeerLink): void {
    const faults: SimNetworkFaults = {
      delayMinMs: 1,
      delayMaxMs,
      lossRate: loss,
      duplicationRate: duplication,
      reorderRate: reorders ? 0.1 : 0,
      sendRejectionRate: 0,
      requestLossRate: loss,
      bytesPerSecond,
    }
    this.#peers.faults = faults
  }

  /** Sets the state of the link between the sites, which {@link heal} does not change. */
  setSiteLink(link: SiteLink): void {
    const isInFirstSite = (id: number): boolean => id <= link.firstSiteSize
    this.#siteLink = link
    this.#peers.wideAreaLink = (from, to) => (isInFirstSite(from) === isInFirstSite(to) ? null : link)
    this.#applyCuts()
  }

  /** Drops all traffic from one broker to another. */
  cut(from: number, to: number): void {
    this.#cutLinks.add(`${from}>${to}`)
    this.#peers.cut(from, to)
  }

  /** Restores all links, except those of powered-off hosts. */
  heal(): void {
    this.#cutLinks.clear()
    this.#applyCuts()
  }

  #applyCuts(): void {
    this.#peers.healAll()
    for (const cut of this.#cutLinks) {
      const [from, to] = cut.split('>').map(Number)
      this.#peers.cut(from!, to!)
    }
    for (const from of this.#siteLink?.isCut ? this.#brokerIds : []) {
      for (const to of this.#brokerIds) if (this.#peers.wideAreaLink(from, to) !== null) this.#peers.cut(from, to)
    }
    for (const poweredOff of this.#poweredOff.keys()) {
      for (const id of this.#brokerIds) if (id !== poweredOff) this.#peers.cutBoth(id, poweredOff)
    }
  }
}

/** A process's end of the network. */
class ProcessEndpoint implements PeerNetwork {
  readonly #network: SimNetwork
  readonly #peers: SimPeers
  readonly #broker: NetworkHost
  readonly #process: SimProcess
  /** The messages that wait for a flush, and are lost if the process dies first; null if none ever wait. */
  readonly #queued: Message<Buffer>[] | null

  constructor(network: SimNetwork, peers: SimPeers, broker: NetworkHost, process: SimProcess, queuesMessages: boolean) {
    this.#queued = queuesMessages ? [] : null
    this.#network = network
    this.#peers = peers
    this.#broker = broker
    this.#process = process
  }

  get address(): PeerAddress {
    return this.#peers.address
  }

  get stats(): PeerNetwork['stats'] {
    return this.#peers.stats
  }

  begin(listener: PeerListener): void {
    const process = this.#process
    const { world } = process
    this.#peers.begin({
      mayReplicate: (peer) => {
        const isAllowed = listener.mayReplicate(peer)
        if (!isAllowed) world.addTrace(this.#broker.id, () => `rejects messages from ${JSON.stringify(peer)}`)
        return isAllowed
      },
      rejectionOf: (peer) => listener.rejectionOf(peer),
      onMessage: (message, from) =>
        process.runEvent(() => {
          world.hash.add(message.from ^ (message.term << 8) ^ (message.type.length << 24))
          listener.onMessage(message, from)
        }),
      onSendFailed: (message) => process.runEvent(() => listener.onSendFailed(message)),
      onRequest: (kind, body, from) =>
        new Promise((resolve, reject) => {
          process.runEvent(() => void listener.onRequest(kind, body, from).then(resolve, reject))
        }),
      onAnnouncement: (kind, body, from) => process.runEvent(() => listener.onAnnouncement(kind, body, from)),
      onDecommissioned: (brokerId, reason) => {
        if (this.#broker.site !== undefined) process.runEvent(() => listener.onDecommissioned?.(brokerId, reason))
      },
      onPeerUp: (peer) => process.runEvent(() => listener.onPeerUp(peer)),
      onPeerDown: (brokerId) => process.runEvent(() => listener.onPeerDown(brokerId)),
    })
  }

  announcedAddressOf(brokerId: number): PeerAddress | null {
    return this.#peers.announcedAddressOf(brokerId)
  }

  sendHello(): void {
    this.#peers.sendHello()
  }

  announcePause(): void {
    this.#peers.announcePause()
  }

  setPeers(peers: ReadonlyMap<number, PeerRoute>): void {
    this.#peers.setPeers(peers)
  }

  send(message: Message<Buffer>): void {
    this.#process.world.addTrace(this.#broker.id, () => `sends ${describeMessage(message)}`)
    this.#network.sentCount++
    this.#broker.observer.onSent(this.#broker, message)
    const queued = this.#queued
    if (queued === null) this.#peers.send(message)
    else if (queued.push(message) === 1) {
      // Most messages come from a round, which flushes them. That needs no further event.
      queueMicrotask(() => {
        if (queued.length > 0) this.#process.after(0, () => this.flush())
      })
    }
  }

  flush(): void {
    for (const message of this.#queued?.splice(0) ?? []) this.#peers.send(message)
  }

  request(brokerId: number, kind: string, body: Buffer, timeoutMs: number): Promise<Buffer> {
    this.#process.world.addTrace(
      this.#broker.id,
      () => `request to broker ${brokerId}: ${kind} ${body.toString().slice(0, 200)}`,
    )
    return this.#deliverToProcess(this.#peers.request(brokerId, kind, body, timeoutMs))
  }

  requestAt(address: PeerAddress, kind: string, body: Buffer, timeoutMs: number): Promise<PeerResponse> {
    this.#process.world.addTrace(
      this.#broker.id,
      () => `request to ${address.port}: ${kind} ${body.toString().slice(0, 200)}`,
    )
    return this.#deliverToProcess(this.#peers.requestAt(address, kind, body, timeoutMs))
  }

  broadcast(kind: string, body: Buffer, to?: number): void {
    this.#peers.broadcast(kind, body, to)
  }

  isUp(brokerId: number): boolean {
    return this.#peers.isUp(brokerId)
  }

  close(): Promise<void> {
    this.#queued?.splice(0)
    return this.#peers.close()
  }

  /** Delivers the response as an event of the requesting process. */
  #deliverToProcess<T>(response: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      response.then(
        (value) => this.#process.runEvent(() => resolve(value)),
        (error: unknown) => this.#process.runEvent(() => reject(error)),
      )
    })
  }
}

function describeMessage(message: Message<Buffer>): string {
  const { type, from, to, term, group, ...otherFields } = message as Message<Buffer> & Record<string, unknown>
  const fields = Object.entries(otherFields).map(([key, value]) => `${key}=${describeValue(value)}`)
  return `${type} ${from}->${to} of ${String(group).slice(-6)} term=${term} ${fields.join(' ')}`
}

function describeValue(value: unknown): string {
  if (!Array.isArray(value)) return JSON.stringify(value) ?? 'undefined'
  return value.map(({ base, end, term, kind }) => `[${base},${end})@${term} ${kind}`).join(' ') || 'none'
}
