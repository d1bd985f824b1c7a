/** Handlers for the Kafka requests DescribeUserScramCredentials and AlterUserScramCredentials. */
import {
  AlterUserScramCredentials,
  type AlterUserScramCredentialsRequest,
  type AlterUserScramCredentialsResponse,
  DescribeUserScramCredentials,
  type DescribeUserScramCredentialsRequest,
  type DescribeUserScramCredentialsResponse,
  type Draft,
} from '@stratalog/kafka'
import { isStratalogError, nameOfCode, SCRAM_MECHANISMS, StratalogError } from '@stratalog/proto'
import { type ScramMechanism, type UserApi, verifierOfSaltedPassword } from '../../../service/security/user-api.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { errorFields, NO_ERROR, resultsOrError } from '../item-results.ts'

export function userHandlers(users: UserApi): readonly KafkaHandler[] {
  return [
    kafkaHandler(DescribeUserScramCredentials, [0, 0], (context, request) => describeUsers(users, context, request)),
    kafkaHandler(AlterUserScramCredentials, [0, 0], (context, request) => alterUsers(users, context, request)),
  ]
}

async function describeUsers(
  users: UserApi,
  context: KafkaContext,
  request: DescribeUserScramCredentialsRequest,
): Promise<Draft<DescribeUserScramCredentialsResponse>> {
  try {
    const names = (request.users ?? []).map(({ name }) => name)
    const results = (await users.list(context, names)).map((each) => {
      if ('error' in each) return { user: each.user, ...errorFields(each.error) }
      const credentialInfos = each.credentials.map(({ mechanism, iterations }) => {
        return { mechanism: SCRAM_MECHANISMS[mechanism], iterations }
      })
      return { user: each.user, ...NO_ERROR, credentialInfos }
    })
    return { errorMessage: null, results }
  } catch (error) {
    if (!isStratalogError(error)) throw error
    return errorFields(error)
  }
}

type Alteration =
  | AlterUserScramCredentialsRequest['deletions'][number]
  | AlterUserScramCredentialsRequest['upsertions'][number]

/** Returns one result per user, even if a request changes that user's credentials for both SCRAM mechanisms. */
async function alterUsers(
  users: UserApi,
  context: KafkaContext,
  { deletions, upsertions }: AlterUserScramCredentialsRequest,
): Promise<Draft<AlterUserScramCredentialsResponse>> {
  const byUser = new Map<string, Alteration[]>()
  for (const alteration of [...deletions, ...upsertions]) {
    const others = byUser.get(alteration.name)
    if (others === undefined) byUser.set(alteration.name, [alteration])
    else others.push(alteration)
  }
  const names = [...byUser.keys()]
  const errors = await resultsOrError(names, () =>
    users.change(context, [...byUser], ([user, alterations]) => {
      return { user, credentials: alterations.map(credentialChange) }
    }),
  )
  const results = errors.map((error, index) => {
    return { user: names[index]!, ...(error === null ? NO_ERROR : errorFields(error)) }
  })
  return { results }
}

function credentialChange(alteration: Alteration) {
  const mechanism = mechanismOf(alteration.mechanism)
  if (!('saltedPassword' in alteration)) return { mechanism, verifier: null }
  const salt = Buffer.from(alteration.salt)
  const saltedPassword = Buffer.from(alteration.saltedPassword)
  return {
    mechanism,
    verifier: verifierOfSaltedPassword(mechanism, saltedPassword, { salt, iterations: alteration.iterations }),
  }
}

function mechanismOf(code: number): ScramMechanism {
  const mechanism = nameOfCode(SCRAM_MECHANISMS, code)
  if (mechanism === null) throw new StratalogError('UNSUPPORTED_SASL_MECHANISM', `mechanism ${code} is not supported`)
  return mechanism
}
