/**
 * Runs the migration of controller/level-migration.ts while a broker starts on the metadata of an earlier release.
 *
 * Every broker collects the settings of the others and logs what blocks the migration, but only the active controller
 * commits it. The brokers keep running while it is blocked: if the one with different settings exited, the others would
 * find nothing wrong.
 */

import { isStratalogError } from '@stratalog/proto'
import { FEATURE_LEVEL_MIN } from '../config/feature-levels.ts'
import type { SharedSettings } from '../config/shared-settings.ts'
import type { ControllerClient } from '../controller/controller-client.ts'
import { changedTopicDefaults, hasLocalTopicDefaults, needsMigration } from '../controller/level-migration.ts'
import { CONTROLLER_REQUEST } from '../controller/peer-requests.ts'
import type { BrokerImage, MetadataImage } from '../metadata/metadata-image.ts'
import { isFenced } from '../metadata/recovery-state.ts'
import { isOutdatedPeer } from '../peer/handshake.ts'
import type { PeerAddress } from '../peer/peer-network.ts'
import type { PeerRequests } from '../peer/peer-requests.ts'
import { StartupError } from '../runtime/startup-error.ts'
import { BackgroundWork } from './background-work.ts'
import type { BrokerContext } from './broker-context.ts'
import { BROKER_REPORT } from './peer-requests.ts'

const INTERVAL_MS = 250
const LOG_INTERVAL_MS = 5000
/** How long the migration waits for the brokers that are down. They may never return. */
const MIGRATION_WAIT_MS = 30_000

interface Obstacle {
  readonly reason: string
  readonly hint: string
}

export class LevelMigrator {
  readonly #context: BrokerContext
  readonly #controller: ControllerClient
  /** The settings that each broker last reported. They still count while it is down. */
  readonly #files = new Map<number, SharedSettings>()
  /** The brokers that were last seen running a release that cannot connect. */
  readonly #outdatedIds = new Set<number>()
  readonly close: () => void
  /** When the controllers first had a leader, in monotonic time. */
  #waitsSinceMs: number | null = null
  #nextLogAtMs: number

  constructor(context: BrokerContext, controller: ControllerClient) {
    const { clock, logger, image } = context
    this.#context = context
    this.#controller = controller
    this.#nextLogAtMs = clock.monotonicMs() + LOG_INTERVAL_MS
    const work = new BackgroundWork(logger)
    this.close = clock.every(INTERVAL_MS, () => {
      if (image().featureLevel >= FEATURE_LEVEL_MIN) this.close()
      else if (needsMigration(image()) && !work.isRunning)
        work.track(this.#attempt(), 'the feature level was not raised')
    })
  }

  async #attempt(): Promise<void> {
    const { clock, logger } = this.#context
    const image = this.#context.image()
    const members = [...image.brokers.values()].filter((broker) => !isFenced(image, broker))
    await Promise.all(members.map((broker) => this.#query(broker)))
    if (this.#controller.leaderId !== null) this.#waitsSinceMs ??= clock.monotonicMs()
    const obstacle = this.#obstacle(image, members)
    const levels = { from: image.featureLevel, to: FEATURE_LEVEL_MIN }
    if (obstacle === null && this.#controller.isLeader) {
      logger.info(levels, 'raising the feature level')
      await this.#controller.migrateLevel()
    } else if (obstacle !== null && clock.monotonicMs() >= this.#nextLogAtMs) {
      this.#nextLogAtMs = clock.monotonicMs() + LOG_INTERVAL_MS
      logger.error({ ...levels, hint: obstacle.hint }, `the feature level cannot be raised: ${obstacle.reason}`)
    }
  }

  async #query({ brokerId, peerHost: host, peerPort: port }: BrokerImage): Promise<void> {
    const { requests } = this.#context
    try {
      const { profile } = await requests.send(brokerId, BROKER_REPORT, null).catch(async (error: unknown) => {
        // Only a new connection gives the reason.
        await requests.sendToAddress({ host, port }, BROKER_REPORT, null)
        throw error
      })
      this.#files.set(brokerId, profile?.settings ?? {})
      this.#outdatedIds.delete(brokerId)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      if (isOutdatedPeer(error)) this.#outdatedIds.add(brokerId)
    }
  }

  #obstacle(image: MetadataImage, members: readonly BrokerImage[]): Obstacle | null {
    if (this.#outdatedIds.size > 0) {
      return {
        reason: `an earlier release runs on broker ${[...this.#outdatedIds].join(', ')}`,
        hint: 'Restart it with this release. For an upgrade without downtime, upgrade one release at a time; see docs/upgrades.md.',
      }
    }
    if (!hasLocalTopicDefaults(image)) return null
    const changes = this.#files.size === 0 ? [] : changedTopicDefaults(image, this.#files)
    if (changes.length > 0) {
      return {
        reason: `the brokers' topic defaults disagree: ${changes.join('; ')}`,
        hint: 'Give these settings the same value on all brokers, and restart the brokers that you changed.',
      }
    }
    const unknownIds = members.map(({ brokerId }) => brokerId).filter((id) => !this.#files.has(id))
    const nowMs = this.#context.clock.monotonicMs()
    if (unknownIds.length === 0 || nowMs - (this.#waitsSinceMs ?? nowMs) >= MIGRATION_WAIT_MS) return null
    return {
      reason: `the topic defaults of broker ${unknownIds.join(', ')} are unknown`,
      hint: `Start it. Once the controllers have a majority, they wait for ${MIGRATION_WAIT_MS / 1000} s.`,
    }
  }
}

/** Errors: StartupError if a controller of the previous release has registered this broker without a migration. */
export function assertMigrated(image: MetadataImage): void {
  if (!needsMigration(image)) return
  const hint = 'Then upgrade this broker again. Or stop all brokers, and start them with this release.'
  throw levelTooLowError(
    `at feature level ${image.featureLevel}`,
    'start this broker with its previous release, and run',
    hint,
  )
}

/**
 * Keeps a new broker from registering with a controller of the previous release below the lowest level. It would exit,
 * and then block the upgrade as a broker that is down. That release shows its level only in a dry run of an upgrade.
 * Errors: StartupError. If no broker responds, {@link assertMigrated} decides later.
 * @param addresses brokers of a founded cluster. Until then, the level is that of an empty metadata log.
 */
export async function assertJoinable(requests: PeerRequests, addresses: readonly PeerAddress[]): Promise<void> {
  const command = { type: 'upgrade-cluster', featureLevel: FEATURE_LEVEL_MIN } as const
  const request = { commandId: 'feature-level', command, validateOnly: true, timeoutMs: 2000, mayForward: true }
  const isTooLow = (address: PeerAddress): Promise<boolean> =>
    requests.sendToAddress(address, CONTROLLER_REQUEST, request).then(
      ({ result }) => result['previousFeatureLevel'] !== FEATURE_LEVEL_MIN,
      (error: unknown) =>
        isStratalogError(error, 'FEATURE_UPDATE_FAILED') && /cannot be enabled yet/.test(error.message),
    )
  if ((await Promise.all(addresses.map(isTooLow))).includes(true))
    throw levelTooLowError('at an earlier feature level', 'run', 'Then start this broker again.')
}

function levelTooLowError(state: string, step: string, hint: string): StartupError {
  const text = `the cluster is ${state}, and this release needs level ${FEATURE_LEVEL_MIN}`
  return new StartupError('REGISTRATION_REFUSED', `${text}: ${step} \`stratalog cluster upgrade\` first`, { hint })
}
