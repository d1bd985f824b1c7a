/** Fuzz targets for input from unauthenticated clients: authentication messages, tokens, and names in certificates. */
import { pbkdf2Sync, X509Certificate } from 'node:crypto'
import { scramDigest, scramHmac, scramVerifierOf } from '@stratalog/proto'
import type { FuzzTarget } from '@stratalog/proto/fuzzing'
import { readTokenMessage } from '../../security/access-tokens.ts'
import { subjectName } from '../../security/certificate-names.ts'
import { TokenKeySet } from '../../security/json-web-token.ts'
import { ITERATIONS_MIN, LoginError, ScramLogin } from '../../security/scram.ts'
import { newAuthority, newClientCertificate } from '../certificates.ts'
import { TokenIssuer } from '../token-issuer.ts'

const MECHANISM = 'SCRAM-SHA-256'
const SALT = { salt: Buffer.from('salt'), iterations: ITERATIONS_MIN }
const salted = pbkdf2Sync('secret', SALT.salt, SALT.iterations, 32, 'sha256')
const verifier = scramVerifierOf(MECHANISM, salted, SALT)
const FIRST = 'n=alice,r=client'
const LAST = 'c=biws,r=clientserver'
/** Separates the two messages of an input. */
const BETWEEN = '\n'

function sampleLogin(): Buffer {
  const answer = `r=clientserver,s=${SALT.salt.toString('base64')},i=${SALT.iterations}`
  const clientKey = scramHmac(MECHANISM, salted, 'Client Key')
  const signature = scramHmac(MECHANISM, scramDigest(MECHANISM, clientKey), `${FIRST},${answer},${LAST}`)
  const proof = Buffer.from(clientKey.map((byte, index) => byte ^ signature[index]!)).toString('base64')
  return Buffer.from(`n,,${FIRST}${BETWEEN}${LAST},p=${proof}`)
}

const isLoginError = (error: unknown): boolean => error instanceof LoginError
const issuer = new TokenIssuer()
const keys = new TokenKeySet(issuer.keys)
const RULES = { issuer: 'https://issuer.example', audiences: ['stratalog'], userClaim: 'sub', clockSkewMs: 0 }

export const loginTargets: readonly FuzzTarget[] = [
  {
    name: 'network/scram',
    samples: () => [sampleLogin()],
    parse: (input) => {
      const end = input.indexOf(BETWEEN)
      const login = new ScramLogin({ mechanism: MECHANISM, serverNonce: 'server', verifierOfUser: () => verifier })
      login.begin(input.subarray(0, end < 0 ? input.length : end))
      return end < 0 ? null : login.finish(input.subarray(end + BETWEEN.length))
    },
    isRefusal: isLoginError,
  },
  {
    name: 'network/token-message',
    samples: () => [Buffer.from('n,a=alice,\u0001auth=Bearer a.b.c\u0001extension=1\u0001\u0001')],
    parse: readTokenMessage,
    isRefusal: isLoginError,
  },
  {
    name: 'network/token',
    samples: () => [Buffer.from(issuer.tokenFor('alice'))],
    parse: (input) => keys.verify(input.toString(), RULES, Date.now()),
    isRefusal: () => false,
  },
  {
    name: 'network/certificate-name',
    samples: () => [new X509Certificate(newClientCertificate(newAuthority(), 'alice').certificate).raw],
    parse: subjectName,
    isRefusal: (error) => error instanceof RangeError,
  },
]
