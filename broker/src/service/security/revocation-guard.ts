/**
 * Rejects a change to the revoked certificates that would lock out its caller or break a quorum.
 *
 * A revocation that breaks the controllers' quorum could not be undone, because undoing it needs that quorum.
 */

import { StratalogError } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { nullOnError } from '../../cluster/leader-requests.ts'
import {
  applyRevocationText,
  isRevocationText,
  REVOKED_CERTIFICATES,
  RevocationList,
} from '../../config/revoked-certificates.ts'
import { checkQuorums } from '../../controller/broker-decisions.ts'
import { quorumOf } from '../../controller/commands.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { ReplicaId } from '../../replication/raft-ids.ts'
import type { CertificateIdentity } from '../../runtime/certificate-identity.ts'
import { PEER_CERTIFICATE } from '../peer-requests.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'

const REPLACE_FIRST_HINT =
  'Install a new certificate on the broker first (`stratalog security issue`), then revoke the old one.'

export class RevocationGuard {
  readonly #broker: ServiceContext

  constructor(broker: ServiceContext) {
    this.#broker = broker
    broker.requests.serve(PEER_CERTIFICATE, () => ({ certificate: broker.peerCertificate?.() ?? null }))
  }

  /**
   * Throws if the change is unsafe.
   * @param text the new value of the setting. A malformed value passes here; the controller rejects it with details.
   * Errors: INVALID_CONFIG, QUORUM_WOULD_BE_LOST, NOT_CONTROLLER.
   */
  async check({ connection }: Pick<RequestContext, 'connection'>, text: string): Promise<void> {
    const image = this.#broker.image()
    if (!isRevocationText(text)) return
    const currentText = image.brokerSettings.get('all')?.get(REVOKED_CERTIFICATES) ?? ''
    const before = new RevocationList(currentText)
    const after = new RevocationList(applyRevocationText(currentText, text))
    const isNewlyRevoked = (certificate: CertificateIdentity | null = null): boolean =>
      certificate !== null && after.revokes(certificate) && !before.revokes(certificate)
    if (isNewlyRevoked(connection.certificate)) throw ownCertificateError()
    if (image.brokers.size < 2) return
    const certificates = await this.#certificatesOfLiveBrokers(image)
    const revokedIds = [...certificates.keys()].filter((brokerId) => isNewlyRevoked(certificates.get(brokerId)))
    if (revokedIds.length > 0) assertQuorums(image, revokedIds, new Set(certificates.keys()))
    if (revokedIds.includes(this.#broker.brokerId)) throw ownBrokerError(this.#broker.brokerId)
  }

  /** The certificates of the brokers that respond, by broker id; null for a broker without one. */
  async #certificatesOfLiveBrokers({ brokers }: MetadataImage): Promise<Map<number, CertificateIdentity | null>> {
    const responses = await Promise.all(
      Array.from(brokers.keys(), async (brokerId) => {
        const response = await nullOnError(this.#broker.requests.send(brokerId, PEER_CERTIFICATE, null))
        return response === null ? [] : [[brokerId, response.certificate] as const]
      }),
    )
    return new Map(responses.flat())
  }
}

/**
 * Checks that the controllers and all partitions keep their majority, except for the partitions of a drained broker.
 */
function assertQuorums(image: MetadataImage, revokedIds: readonly number[], liveIds: ReadonlySet<number>): void {
  const { controllers, brokers } = image
  const staysReachable = ({ brokerId }: ReplicaId): boolean => liveIds.has(brokerId) && !revokedIds.includes(brokerId)
  if (controllers.filter(staysReachable).length < quorumOf(controllers.length)) {
    const unreachableIds = controllers.map(({ brokerId }) => brokerId).filter((brokerId) => !liveIds.has(brokerId))
    const unreachable = unreachableIds.length > 0 ? `, and broker ${unreachableIds.join(', ')} is unreachable` : ''
    const text = `the certificate is in use by broker ${revokedIds.join(', ')}${unreachable}; the controllers would lose their quorum`
    throw new StratalogError('QUORUM_WOULD_BE_LOST', text, { hint: REPLACE_FIRST_HINT })
  }
  for (const brokerId of revokedIds.filter((id) => !brokers.get(id)?.isDrained)) {
    const error = checkQuorums(image, brokerId, staysReachable, `the certificate of broker ${brokerId} is revoked`)
    if (error === null) continue
    const hint = `${REPLACE_FIRST_HINT} To take these partitions offline instead, first run \`${cli`broker drain ${brokerId} --force`}\`.`
    throw new StratalogError(error.code, error.message, { hint })
  }
}

function ownCertificateError(): StratalogError {
  return new StratalogError('INVALID_CONFIG', 'this would revoke the client certificate of your own connection', {
    hint: 'Connect with another certificate or with a password, and repeat the command.',
    metadata: { key: REVOKED_CERTIFICATES },
  })
}

/**
 * A broker cannot revoke its own certificate, because it would be disconnected before it could confirm the change. The
 * error is NOT_CONTROLLER so that clients retry at another broker.
 */
function ownBrokerError(brokerId: number): StratalogError {
  return new StratalogError('NOT_CONTROLLER', `broker ${brokerId} cannot revoke its own certificate`, {
    hint: 'Send the request to another broker.',
  })
}
