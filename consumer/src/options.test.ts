import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { type ConsumerOptions, resolveConsumerOptions } from './options.ts'

describe('options of a consumer', () => {
  it('have defaults', () => {
    assert.deepEqual(resolveConsumerOptions({}), {
      prefetchBytesMax: 64 * 1024 * 1024,
      partitionCreditBytes: 8 * 1024 * 1024,
      onOutOfRange: 'fail',
      isolation: 'committed',
      rack: '',
      keyDeserializer: null,
      valueDeserializer: null,
      onDeserializationError: 'fail',
      stallTimeoutMs: 30_000,
      verifyCrc: true,
      closeTimeoutMs: undefined,
    })
  })

  it('are validated at construction; errors name the option, value and range', () => {
    const cases: [ConsumerOptions<unknown, unknown>, RegExp][] = [
      [{ prefetchBytesMax: 0 }, /prefetchBytesMax is 0/],
      [{ partitionCreditBytes: 1.5 }, /partitionCreditBytes is 1.5/],
      [{ stallTimeoutMs: 99 }, /stallTimeoutMs is 99; it must be an integer of 100..3600000/],
      [{ onOutOfRange: 'newest' as never }, /onOutOfRange is newest/],
      [
        { isolation: 'read_committed' as never },
        /isolation is read_committed; it must be one of committed, uncommitted/,
      ],
      [{ onDeserializationError: 'dlq' as never }, /onDeserializationError is dlq/],
      [{ valueSerde: 'json' as never }, /valueSerde is json/],
      [{ rack: 1 as never }, /rack is 1; it must be a string of at most 255 characters/],
      [{ verifyCrc: 1 as never }, /verifyCrc is 1/],
    ]
    for (const [options, message] of cases) {
      assert.throws(() => resolveConsumerOptions(options), { code: 'INVALID_CONFIG', message })
    }
  })
})
