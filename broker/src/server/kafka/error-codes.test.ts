import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KAFKA_ERRORS } from '@stratalog/kafka'
import { StratalogError } from '@stratalog/proto'
import { shareFetchErrorCode } from './error-codes.ts'

test('ShareFetch reports errors that share consumers do not expect as retriable, and keeps the others', () => {
  for (const name of ['OFFSET_NOT_AVAILABLE', 'LEADER_NOT_AVAILABLE', 'OVERLOADED', 'OFFSET_OUT_OF_RANGE'] as const) {
    assert.equal(shareFetchErrorCode(new StratalogError(name)), KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER, name)
  }
  for (const name of ['TOPIC_AUTHORIZATION_FAILED', 'UNKNOWN_TOPIC_ID', 'CORRUPT_MESSAGE'] as const) {
    assert.equal(shareFetchErrorCode(new StratalogError(name)), KAFKA_ERRORS[name], name)
  }
  assert.equal(shareFetchErrorCode(new StratalogError('PARTITION_DAMAGED')), KAFKA_ERRORS.KAFKA_STORAGE_ERROR)
})
