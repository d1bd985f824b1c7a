import { testRandom, until } from '@stratalog/test-support'
import { peerDnsName } from '../../config/peer-name.ts'
import { createLogger } from '../../runtime/logger.ts'
import { createClusterAuthority, issueBrokerCertificate } from '../../security/certificates/identities.ts'
import { peersConformance } from '../../testing/network/peers-conformance.ts'
import type { PeerIdentity } from '../peer-network.ts'
import type { SocketFactory } from './socket-factory.ts'
import { TcpPeers } from './tcp-peers.ts'
import { TlsSockets } from './tls-sockets.ts'

const random = testRandom('tcp-peers')

const logger = createLogger({ level: 'silent', brokerId: 1 })
const authority = createClusterAuthority('c')
/** Those of the suite. */
const CLUSTERS = ['a', 'b', 'c']

function tlsSockets(identity: () => PeerIdentity): SocketFactory {
  const { brokerId } = identity()
  const hosts = CLUSTERS.map((clusterId) => peerDnsName(brokerId, clusterId))
  const { certificate: cert, key } = issueBrokerCertificate(authority, { brokerId, clusterId: 'c', hosts })
  const credentials = { current: { cert, key, ca: authority.certificate }, onChange: () => () => undefined }
  return new TlsSockets({
    mode: 'required',
    isCertificateShared: false,
    credentials,
    clusterId: () => identity().clusterId,
  })
}

function suite(name: string, sockets?: (identity: () => PeerIdentity) => SocketFactory): void {
  const address = { host: '127.0.0.1', port: 0 }
  peersConformance(name, async () => ({
    create: (identity) => {
      const given = sockets === undefined ? {} : { sockets: sockets(identity) }
      return TcpPeers.start({ ...address, identity, logger, random: random.fraction, ...given })
    },
    until: (what, holds) => until(holds, what),
    runUntilSettled: (promise) => promise,
    unusedAddress: { host: '127.0.0.1', port: 1 },
    cleanUp: async () => undefined,
  }))
}

suite('tcp')
suite('tls', tlsSockets)
