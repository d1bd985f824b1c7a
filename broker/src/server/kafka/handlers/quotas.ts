/** DescribeClientQuotas and AlterClientQuotas. */
import {
  AlterClientQuotas,
  type AlterClientQuotasRequest,
  type AlterClientQuotasResponse,
  DescribeClientQuotas,
  type DescribeClientQuotasRequest,
  type DescribeClientQuotasResponse,
  type Draft,
  KAFKA_ERRORS,
} from '@stratalog/kafka'
import { isStratalogError } from '@stratalog/proto'
import { invalidField } from '../../../service/invalid-field.ts'
import type { QuotaApi, QuotaEntity, QuotaFilter } from '../../../service/security/quota-api.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { errorFields, NO_ERROR, resultsOrError } from '../item-results.ts'

/** Maps Kafka's entity types to the fields of a quota entity. */
const FIELDS: ReadonlyMap<string, keyof QuotaEntity> = new Map([
  ['user', 'user'],
  ['client-id', 'clientId'],
  ['ip', 'address'],
])

export function quotaHandlers(quotas: QuotaApi): readonly KafkaHandler[] {
  return [
    kafkaHandler(DescribeClientQuotas, [0, 1], (context, request) => describeQuotas(quotas, context, request)),
    kafkaHandler(AlterClientQuotas, [0, 1], (context, request) => alterQuotas(quotas, context, request)),
  ]
}

async function describeQuotas(
  quotas: QuotaApi,
  context: KafkaContext,
  request: DescribeClientQuotasRequest,
): Promise<Draft<DescribeClientQuotasResponse>> {
  const unknownComponent = request.components.find(({ entityType }) => entityType !== '' && !FIELDS.has(entityType))
  if (unknownComponent !== undefined) {
    const errorMessage = `quotas are not supported for ${JSON.stringify(unknownComponent.entityType)}`
    return { errorCode: KAFKA_ERRORS.UNSUPPORTED_VERSION, errorMessage, entries: null }
  }
  try {
    const entries = (await quotas.list(context, filterOf(request))).map((each) => {
      return { entity: entityMessage(each.entity), values: [...each.quotas] }
    })
    return { errorMessage: null, entries }
  } catch (error) {
    if (!isStratalogError(error)) throw error
    return { ...errorFields(error), entries: null }
  }
}

async function alterQuotas(
  quotas: QuotaApi,
  context: KafkaContext,
  { entries, validateOnly }: AlterClientQuotasRequest,
): Promise<Draft<AlterClientQuotasResponse>> {
  const errors = await resultsOrError(entries, () =>
    quotas.change(
      context,
      entries,
      ({ entity, ops }) => ({
        entity: entityOf(entity),
        quotas: ops.map(({ key, value, remove }) => ({ key, value: remove ? null : value })),
      }),
      { validateOnly },
    ),
  )
  return {
    entries: errors.map((error, index) => {
      return { ...(error === null ? NO_ERROR : errorFields(error)), entity: entries[index]!.entity }
    }),
  }
}

type EntityMessage = AlterClientQuotasRequest['entries'][number]['entity']

function entityOf(parts: EntityMessage): QuotaEntity {
  const entity: { -readonly [Field in keyof QuotaEntity]: QuotaEntity[Field] } = {}
  for (const { entityType, entityName } of parts) entity[fieldOf(entityType, entity)] = entityName
  return entity
}

function entityMessage(entity: QuotaEntity): EntityMessage {
  return [...FIELDS].flatMap(([entityType, field]) => {
    const entityName = entity[field]
    return entityName === undefined ? [] : [{ entityType, entityName }]
  })
}

/** Kafka's match types for a filter component: an exact name, the default entity, or any name. */
const MATCH_EXACT = 0
const MATCH_DEFAULT = 1
const MATCH_ANY = 2

function filterOf({ components, strict }: DescribeClientQuotasRequest): QuotaFilter {
  const names: { -readonly [Field in keyof QuotaFilter['names']]: QuotaFilter['names'][Field] } = {}
  for (const { entityType, matchType, match } of components) {
    if (matchType < MATCH_EXACT || matchType > MATCH_ANY) {
      throw invalidField('match_type', `match_type is ${matchType}; it must be 0, 1 or 2`)
    }
    if ((matchType === MATCH_EXACT) !== (match !== null)) {
      throw invalidField('match', 'match must be set if and only if match_type is 0')
    }
    names[fieldOf(entityType, names)] =
      matchType === MATCH_ANY ? 'any' : { name: matchType === MATCH_DEFAULT ? null : match }
  }
  if (names.address !== undefined && (names.user !== undefined || names.clientId !== undefined)) {
    throw invalidField('components', 'ip cannot be combined with user or client-id')
  }
  return { names, isStrict: strict }
}

/** The entity field for a Kafka entity type. Errors: INVALID_REQUEST if the type is unknown or already in `seen`. */
function fieldOf(entityType: string, seen: object): keyof QuotaEntity {
  const field = FIELDS.get(entityType)
  if (field === undefined) {
    const text = `entity_type is ${JSON.stringify(entityType)}; it must be ${[...FIELDS.keys()].join(', ')}`
    throw invalidField('entity_type', text)
  }
  if (Object.hasOwn(seen, field)) throw invalidField('entity_type', `duplicate entity type ${entityType}`)
  return field
}
