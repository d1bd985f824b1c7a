import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { resolveClusterAccess } from './cluster-access.ts'

test('--profile replaces STRATALOG_PROFILE, and takes no credentials from it', (t) => {
  const directory = temporaryDirectory(t)
  const admin = join(directory, 'admin.env')
  const app = join(directory, 'app.env')
  writeFileSync(admin, 'STRATALOG_BOOTSTRAP=a.example:9400\nSTRATALOG_USER=admin\nSTRATALOG_PASSWORD=secret\n')
  writeFileSync(app, 'STRATALOG_BOOTSTRAP=b.example:9400\n')
  const environment = { XDG_CONFIG_HOME: directory, STRATALOG_PROFILE: admin }

  assert.deepEqual(resolveClusterAccess({}, environment).auth, { user: 'admin', password: 'secret' })
  const { bootstrap, auth } = resolveClusterAccess({ profile: app }, environment)
  assert.equal(bootstrap, 'b.example:9400')
  assert.equal(auth, undefined)
})
