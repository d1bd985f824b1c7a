import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import { EMPTY_BODY } from '../../peer/peer-requests.ts'
import { ResponseLostError } from '../../peer/request-errors.ts'
import { CoordinatorRequests } from './coordinator-requests.ts'

const REQUEST = { kind: 'test', timeoutMs: 1000, request: EMPTY_BODY, response: EMPTY_BODY }

/**
 * Brokers 1, 2, ... coordinate the group in turn. Each fails with the error at its index, and the one after the last
 * succeeds.
 */
function requestsTo(...errors: readonly StratalogError[]) {
  let leaderId = 0
  const requested: number[] = []
  const locator = { findCoordinator: async () => ({ leaderId: ++leaderId }) }
  const send = async (brokerId: number): Promise<null> => {
    requested.push(brokerId)
    const error = errors[requested.length - 1]
    if (error !== undefined) throw error
    return null
  }
  type Locator = ConstructorParameters<typeof CoordinatorRequests>[0]
  const requests = new CoordinatorRequests(locator as unknown as Locator, { send } as unknown as PeerRequests)
  return { requests, requested }
}

const lost = new ResponseLostError(
  'broker 1',
  { reason: 'the other side closed it', code: 'BROKER_NOT_AVAILABLE' },
  null,
)
const notRequested = new StratalogError('BROKER_NOT_AVAILABLE')

test('a request that had no effect is retried at the next coordinator', async () => {
  const { requests, requested } = requestsTo(notRequested, new StratalogError('NOT_COORDINATOR'))
  await requests.send('group', REQUEST, null, { isRepeatable: false })
  assert.deepEqual(requested, [1, 2, 3])
})

test('a request with an unknown outcome is retried only if it is repeatable', async () => {
  const once = requestsTo(lost)
  await assert.rejects(
    once.requests.send('group', REQUEST, null, { isRepeatable: false }),
    (error) => isStratalogError(error, 'NETWORK_EXCEPTION') && /may have taken effect/.test(error.message),
  )
  assert.deepEqual(once.requested, [1])
  const { requests, requested } = requestsTo(lost, new StratalogError('NETWORK_EXCEPTION'))
  await requests.send('group', REQUEST, null)
  assert.deepEqual(requested, [1, 2, 3])
})
