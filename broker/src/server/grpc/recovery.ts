/** The part of the Admin service that recovers from a lost majority. */
import { AdminService, stratalog } from '@stratalog/proto'
import type { PartitionPlan, RecoveryPlan, RecoveryScope } from '../../service/recovery/cluster-recovery.ts'
import type { RecoveryApi } from '../../service/recovery/recovery-services.ts'
import type { GrpcServer } from './grpc-server.ts'

const { RecoverySource } = stratalog.v1

const SOURCES: Readonly<Record<PartitionPlan['source'], stratalog.v1.RecoverySource>> = {
  intact: RecoverySource.RECOVERY_SOURCE_INTACT,
  corrupt: RecoverySource.RECOVERY_SOURCE_CORRUPT,
  unusable: RecoverySource.RECOVERY_SOURCE_UNUSABLE,
  none: RecoverySource.RECOVERY_SOURCE_NONE,
}

export function bindRecovery(server: GrpcServer, recovery: RecoveryApi): void {
  server.unary(AdminService.planRecovery, async ({ scope }, context) => {
    return planMessage(await recovery.plan(context, scopeOf(scope)))
  })
  server.unary(AdminService.runRecovery, async ({ scope, planId }, context) => {
    const { loweredOffsets, transactions } = await recovery.run(context, scopeOf(scope), planId)
    return {
      loweredOffsets: [...loweredOffsets],
      transactions: transactions.map(({ outcome, transactionalId, ...transaction }) => ({
        ...transaction,
        transactionalId: transactionalId ?? '',
        isCommitted: outcome === 'committed',
      })),
    }
  })
}

function scopeOf(scope: stratalog.v1.RecoveryScope | null): RecoveryScope {
  return {
    includesControllers: scope?.includesControllers ?? false,
    topic: scope?.topic || null,
    partitions: scope?.partitions ?? [],
    ignoresBucket: scope?.ignoresBucket ?? false,
    promotedSite: scope?.promotedSite || undefined,
  }
}

function planMessage(plan: RecoveryPlan): stratalog.v1.PlanRecoveryResponse.$Properties {
  return {
    ...plan,
    promotion: plan.promotion ? { ...plan.promotion, purgedTopics: [...plan.promotion.purgedTopics] } : null,
    survivorIds: [...plan.survivorIds],
    lostBrokerIds: [...plan.lostBrokerIds],
    partitions: plan.partitions.map(({ unconfirmedOffset, ...partition }) => ({
      ...partition,
      source: SOURCES[partition.source],
      unconfirmedCount: partition.endOffset - (unconfirmedOffset ?? partition.endOffset),
      mayLackKeys: partition.mayLackKeys ?? false,
      olderCopy: partition.olderCopy ?? null,
      bucket: partition.bucket ?? null,
    })),
  }
}
