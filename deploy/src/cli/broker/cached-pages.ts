/** Sends files from the page cache, through bindings for `mincore` and `sendfile`, which Node does not expose. */
import { constants } from 'node:os'
import { getSystemErrorName } from 'node:util'
import type { BrokerDependencies } from '@stratalog/broker'
import { type CFunction, cFunction, IS_64_BIT_LINUX } from './c-library.ts'

const PROT_NONE = 0
const MAP_SHARED = 1
const MAP_FAILED = -1

const LOADERS = [
  cFunction(
    'intptr_t mmap(intptr_t address, size_t length, int protection, int flags, int descriptor, int64_t position)',
  ),
  cFunction('int mincore(intptr_t address, size_t length, uint8_t *states)'),
  cFunction('int munmap(intptr_t address, size_t length)'),
  // A sandbox may forbid the call.
  cFunction(
    'intptr_t sendfile(int socket, int descriptor, int64_t *position, size_t length)',
    ({ call, errno }) => call(-1, -1, null, 1) === -1 && errno() === constants.errno.EBADF,
  ),
  cFunction('int getpagesize()'),
] as const

class PageCache {
  readonly #mmap: CFunction
  readonly #mincore: CFunction
  readonly #munmap: CFunction
  readonly #sendfile: CFunction
  readonly #pageBytes: number
  readonly #position = new BigInt64Array(1)

  constructor([mmap, mincore, munmap, sendfile, getpagesize]: readonly CFunction[]) {
    this.#mmap = mmap!
    this.#mincore = mincore!
    this.#munmap = munmap!
    this.#sendfile = sendfile!
    this.#pageBytes = getpagesize!.call()
  }

  /** The mapping is never accessed, so it reads nothing, and a truncation of the file cannot raise SIGBUS. */
  has(descriptor: number, position: number, length: number): boolean {
    const start = position - (position % this.#pageBytes)
    const mappedBytes = position + length - start
    const address = this.#mmap.call(0, mappedBytes, PROT_NONE, MAP_SHARED, descriptor, start)
    if (address === MAP_FAILED) return false
    const states = Buffer.allocUnsafe(Math.ceil(mappedBytes / this.#pageBytes))
    const isKnown = this.#mincore.call(address, mappedBytes, states) === 0
    this.#munmap.call(address, mappedBytes)
    return isKnown && !states.includes(0)
  }

  send(socketDescriptor: number, descriptor: number, position: number, length: number): number {
    this.#position[0] = BigInt(position)
    const sentBytes: number = this.#sendfile.call(socketDescriptor, descriptor, this.#position, length)
    if (sentBytes >= 0) return sentBytes
    const errno = this.#sendfile.errno()
    if (errno === constants.errno.EAGAIN || errno === constants.errno.EINTR) return 0
    throw new Error(`sendfile has failed with ${getSystemErrorName(-errno)}`)
  }
}

let pageCache: PageCache | null = null
let isRequested = false

async function load(): Promise<void> {
  const functions = await Promise.all(LOADERS.map((loadFunction) => loadFunction()))
  if (functions.every((each) => each !== null)) pageCache = new PageCache(functions)
}

/** The bindings are loaded when a second reader first wants the same bytes. Until then nothing counts as cached. */
export const cachedPagesOf: BrokerDependencies['cachedPagesOf'] = IS_64_BIT_LINUX
  ? (descriptor) => ({
      has(position, length) {
        if (!isRequested) void load()
        isRequested = true
        return pageCache?.has(descriptor, position, length) ?? false
      },
      send: (socketDescriptor, position, length) => pageCache!.send(socketDescriptor, descriptor, position, length),
    })
  : undefined
