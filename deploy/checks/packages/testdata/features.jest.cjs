const useBucket = require('./bucket.cjs')
const useLibraries = require('./features.cjs')

const TIMEOUT_MS = 600_000

test('the libraries work', () => useLibraries(require), TIMEOUT_MS)

test('a broker uses a bucket', () => useBucket(require), TIMEOUT_MS)

test(
  'native code works in a second copy of the package, as the next test file gets it',
  async () => {
    jest.resetModules()
    const broker = await require('stratalog/testing').startTestBroker({ topics: ['orders'] })
    const producer = require('stratalog/producer').createProducer({ bootstrap: broker.bootstrap }, { compression: 'lz4' })
    const { offset } = await producer.send({ topic: 'orders', value: new TextEncoder().encode('one') })
    expect(offset).toBeGreaterThanOrEqual(0)
    await producer.close()
    await broker.close()
  },
  TIMEOUT_MS,
)
