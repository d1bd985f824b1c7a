import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EMPTY_SECURITY, SecurityDraft, type SecurityImage } from '../metadata/security-image.ts'
import { UserPasswords } from './user-passwords.ts'

const MECHANISM = 'SCRAM-SHA-256'

function withUsers(saltsOfUsers: Readonly<Record<string, number>>): SecurityImage {
  const draft = new SecurityDraft({ ...EMPTY_SECURITY, secret: 'a secret' })
  for (const [user, saltBytes] of Object.entries(saltsOfUsers)) {
    const bytes = Buffer.alloc(saltBytes, user).toString('base64')
    const credential = {
      user,
      mechanism: MECHANISM,
      salt: bytes,
      storedKey: bytes,
      serverKey: bytes,
      iterations: 4096,
    } as const
    draft.apply({ type: 'credential-set', ...credential })
  }
  return draft.image
}

test('the salt of an unknown user is stable and as long as that of an existing user', () => {
  let security = withUsers({ admin: 16, alice: 26, bob: 16 })
  const passwords = new UserPasswords(() => ({ security }))
  const strangers = Array.from({ length: 40 }, (_, number) => `stranger ${number}`)
  const salts = strangers.map((name) => passwords.verifier(MECHANISM, name).salt)
  assert.deepEqual(new Set(salts.map(({ length }) => length)), new Set([16, 26]))
  security = withUsers({ admin: 16, alice: 26, bob: 16, carol: 26 })
  assert.deepEqual(
    strangers.map((name) => passwords.verifier(MECHANISM, name).salt),
    salts,
  )
})

test('without any users, a fake verifier has the default shape', () => {
  const { salt, iterations } = new UserPasswords(() => ({ security: EMPTY_SECURITY })).verifier(MECHANISM, 'alice')
  assert.deepEqual([salt.length, iterations], [16, 4096])
})
