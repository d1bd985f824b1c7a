/**
 * Evaluates one controller command against the metadata image. Returns the metadata records to append and the command's
 * result, or an error. Pure.
 *
 * A command takes effect only once. A final `command-executed` record stores the command's id and result, so a retry
 * after a lost response gets the same result and changes nothing.
 */

import { StratalogError } from '@stratalog/proto'
import { replay } from '../metadata/apply-records.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { decideManualMove, decidePauseBalancing, decideRequestBalancing } from './balance-decisions.ts'
import {
  decideDecommissionBroker,
  decideDrainBroker,
  decideFoundCluster,
  decideMaybeRemoveBroker,
  decideRegisterBroker,
} from './broker-decisions.ts'
import { accepted, type Command, type CommandOf, type Decision, type DecisionContext } from './commands.ts'
import { decideEnsureTopic } from './coordinator-topics.ts'
import { checkRecordFeatures, decideUpgradeCluster } from './feature-decisions.ts'
import { migrationRecords } from './level-migration.ts'
import {
  decideApprovePromotion,
  decideCancelMove,
  decideCompleteReassignment,
  decideRenewReplica,
} from './move-decisions.ts'
import { decideConfigureBroker, decideNameBrokerHost } from './profile-decisions.ts'
import {
  decideCompleteRecovery,
  decidePromoteSite,
  decideRecoverControllers,
  decideRecoverPartitions,
} from './recovery/recovery-decisions.ts'
import { decideChangeReplicationFactor } from './replication-factor.ts'
import {
  decidePurgeTopic,
  decideReclaimRetainedReplicas,
  decideRetainTopic,
  decideUndeleteTopic,
} from './retained-topics.ts'
import { decideChangeSecurity } from './security-decisions.ts'
import { decideChangeBrokerSettings } from './settings-decisions.ts'
import { decideSwitchSite } from './sites/site-switch.ts'
import {
  decideAddPartitions,
  decideAllocateProducerIds,
  decideAlterTopicConfig,
  decideCreateTopic,
  decideDeleteTopic,
} from './topic-decisions.ts'

export function decideOnce(
  image: MetadataImage,
  commandId: string,
  command: Command,
  context: DecisionContext,
): Decision {
  const executed = image.commands.get(commandId)
  if (executed !== undefined) return accepted([], executed.result)
  const decide = DECISIONS[command.type] as Decide<Command['type']>
  const migration = migrationRecords(image, command, context)
  if (migration instanceof StratalogError) return migration
  const decision = decide(migration.length === 0 ? image : replay(image, migration), command as never, context)
  if (decision instanceof StratalogError) return decision
  const { result } = decision
  const records = [...migration, ...decision.records]
  if (records.length === 0) return decision
  const featureError = checkRecordFeatures(image, records)
  if (featureError !== null) return featureError
  return accepted([...records, { type: 'command-executed', commandId, result }], result)
}

type Decide<Type extends Command['type']> = (
  image: MetadataImage,
  command: CommandOf<Type>,
  context: DecisionContext,
) => Decision

const DECISIONS: { readonly [Type in Command['type']]: Decide<Type> } = {
  'found-cluster': decideFoundCluster,
  'create-topic': decideCreateTopic,
  'ensure-offsets-topic': decideEnsureTopic,
  'ensure-transactions-topic': decideEnsureTopic,
  'ensure-schemas-topic': decideEnsureTopic,
  'delete-topic': decideDeleteTopic,
  'retain-topic': decideRetainTopic,
  'undelete-topic': decideUndeleteTopic,
  'purge-topic': decidePurgeTopic,
  'reclaim-retained-replicas': decideReclaimRetainedReplicas,
  'change-replication-factor': decideChangeReplicationFactor,
  'alter-topic-config': decideAlterTopicConfig,
  'add-partitions': decideAddPartitions,
  'allocate-producer-ids': decideAllocateProducerIds,
  'register-broker': decideRegisterBroker,
  'upgrade-cluster': decideUpgradeCluster,
  'name-broker-host': decideNameBrokerHost,
  'configure-broker': decideConfigureBroker,
  'drain-broker': decideDrainBroker,
  'decommission-broker': decideDecommissionBroker,
  'maybe-remove-broker': decideMaybeRemoveBroker,
  'move-partition': decideManualMove,
  'cancel-move': decideCancelMove,
  'approve-promotion': decideApprovePromotion,
  'complete-reassignment': decideCompleteReassignment,
  'renew-replica': decideRenewReplica,
  'change-security': decideChangeSecurity,
  'request-balancing': decideRequestBalancing,
  'pause-balancing': decidePauseBalancing,
  'change-broker-settings': decideChangeBrokerSettings,
  'switch-site': decideSwitchSite,
  'promote-site': decidePromoteSite,
  'recover-controllers': decideRecoverControllers,
  'recover-partitions': decideRecoverPartitions,
  'complete-recovery': decideCompleteRecovery,
  reconcile: (image, { plan }, context) => accepted(plan(image, context)),
  'migrate-level': () => accepted([]),
  barrier: () => accepted([]),
}
