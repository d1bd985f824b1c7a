/** Fuzz targets for input from unauthenticated clients: authentication messages, tokens, and names in certificates. */
import { pbkdf2Sync, X509Certificate } from 'node:crypto'
import { scramDigest, scramHmac, scramVerifierOf } from '@stratalog/proto'
import type { FuzzTarget } from '@stratalog/proto/fuzzing'
import { readTokenMessage } from '../../security/access-tokens.ts'
import { subjectName } from '../../security/certificate-names.ts'
import { TokenKeySet } from '../../security/json-web-token.ts'
import { AuthenticationError, ITERATIONS_MIN, ScramServer } from '../../security/scram.ts'
import { newCertificateAuthority, newClientCertificate } from '../certificates.ts'
import { TokenIssuer } from '../token-issuer.ts'

const MECHANISM = 'SCRAM-SHA-256'
const SALT = { salt: Buffer.from('salt'), iterations: ITERATIONS_MIN }
const saltedPassword = pbkdf2Sync('secret', SALT.salt, SALT.iterations, 32, 'sha256')
const verifier = scramVerifierOf(MECHANISM, saltedPassword, SALT)
const CLIENT_FIRST_BARE = 'n=alice,r=client'
const CLIENT_FINAL_WITHOUT_PROOF = 'c=biws,r=clientserver'
/** Separates the client's first and final SCRAM messages within a fuzz input. */
const SEPARATOR = '\n'

function sampleScramExchange(): Buffer {
  const serverFirst = `r=clientserver,s=${SALT.salt.toString('base64')},i=${SALT.iterations}`
  const clientKey = scramHmac(MECHANISM, saltedPassword, 'Client Key')
  const signature = scramHmac(
    MECHANISM,
    scramDigest(MECHANISM, clientKey),
    `${CLIENT_FIRST_BARE},${serverFirst},${CLIENT_FINAL_WITHOUT_PROOF}`,
  )
  const proof = Buffer.from(clientKey.map((byte, index) => byte ^ signature[index]!)).toString('base64')
  return Buffer.from(`n,,${CLIENT_FIRST_BARE}${SEPARATOR}${CLIENT_FINAL_WITHOUT_PROOF},p=${proof}`)
}

const isAuthenticationError = (error: unknown): boolean => error instanceof AuthenticationError
const issuer = new TokenIssuer()
const keys = new TokenKeySet(issuer.keys)
const RULES = { issuer: 'https://issuer.example', audiences: ['stratalog'], userClaim: 'sub', clockSkewMs: 0 }

export const authenticationTargets: readonly FuzzTarget[] = [
  {
    name: 'network/scram',
    samples: () => [sampleScramExchange()],
    parse: (input) => {
      const end = input.indexOf(SEPARATOR)
      const server = new ScramServer({ mechanism: MECHANISM, serverNonce: 'server', verifierOfUser: () => verifier })
      server.begin(input.subarray(0, end < 0 ? input.length : end))
      return end < 0 ? null : server.finish(input.subarray(end + SEPARATOR.length))
    },
    isRefusal: isAuthenticationError,
  },
  {
    name: 'network/token-message',
    samples: () => [Buffer.from('n,a=alice,\u0001auth=Bearer a.b.c\u0001extension=1\u0001\u0001')],
    parse: readTokenMessage,
    isRefusal: isAuthenticationError,
  },
  {
    name: 'network/token',
    samples: () => [Buffer.from(issuer.tokenFor('alice'))],
    parse: (input) => keys.verify(input.toString(), RULES, Date.now()),
    // `verify` reports an invalid token in its return value, so any thrown error is a bug.
    isRefusal: () => false,
  },
  {
    name: 'network/certificate-name',
    samples: () => [new X509Certificate(newClientCertificate(newCertificateAuthority(), 'alice').certificate).raw],
    parse: subjectName,
    isRefusal: (error) => error instanceof RangeError,
  },
]
