/** `@stratalog/broker/fuzzing`: the broker's parsers for `npm run fuzz`. */
import type { FuzzTarget } from '@stratalog/proto/fuzzing'
import { authenticationTargets } from './authentication-targets.ts'
import { callTarget } from './call-target.ts'
import { fileTargets } from './file-targets.ts'
import { logDirectoryTarget } from './log-directory-target.ts'
import { networkTargets } from './network-targets.ts'
import { recordTargets } from './record-targets.ts'
import { schemaTargets } from './schema-targets.ts'

export const brokerFuzzTargets: readonly FuzzTarget[] = [
  ...networkTargets,
  ...authenticationTargets,
  ...recordTargets,
  ...schemaTargets,
  ...fileTargets,
  logDirectoryTarget,
  callTarget,
]
