/**
 * Runs raft-ts's storage conformance suite on LogPersister and RaftStorage over a partition log on a fake file system.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { confStateOf, type PersistRequest } from 'raft-ts'
import { type StorageDriver, type StorageHarness, storageConformance } from 'raft-ts/testing'
import { DEFAULT_LOG_CONFIG } from '../log/log-config.ts'
import { OpenFileCache } from '../log/open-file-cache.ts'
import { PartitionLog } from '../log/partition-log.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { TokenBucket } from '../runtime/token-bucket.ts'
import { dataBatch } from '../testing/batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { EntryBatches } from './entry-codec.ts'
import { LogPersister } from './log-persister.ts'
import { PersistBacklog } from './persist-backlog.ts'
import { RaftGroupState } from './raft-group-state.ts'
import { RaftGroupStateStore } from './raft-group-state-store.ts'
import { endOffsetAt } from './raft-ids.ts'
import { RaftStorage } from './raft-storage.ts'

const KEY = 'raft/t-0'

/** The state that survives a power loss: a disk, and the store of group states. */
interface Machine {
  readonly fileSystem: FakeFileSystem
  readonly store: MemoryStore
}

async function driverOn({ fileSystem, store }: Machine): Promise<StorageDriver<Buffer>> {
  const clock = new ManualClock()
  const log = await PartitionLog.open({
    directory: '/t-0',
    fileSystem,
    config: DEFAULT_LOG_CONFIG,
    flusher: new Semaphore(8),
    openFiles: new OpenFileCache({ fileSystem }),
    clock,
  })
  const fail = (error: unknown): never => assert.fail(String(error))
  const state = await RaftGroupState.open({
    store: await RaftGroupStateStore.open(store),
    key: KEY,
    log,
    generation: 0,
    nodeId: 1,
    initialVoters: [1, 2, 3],
  })
  const storage = new RaftStorage({
    log,
    state,
    catchUpThrottle: new TokenBucket(clock, 0),
    clock,
    node: { onLoaded: () => undefined, onStorageFailed: fail, catchUpStart: () => 'unavailable' },
  })
  const waiting: (() => void)[] = []
  let commit = 0
  const persister = new LogPersister({
    log,
    state,
    backlog: new PersistBacklog(Number.POSITIVE_INFINITY),
    batches: new EntryBatches({ nodeId: 1, members: confStateOf([1, 2, 3]) }),
    node: {
      durableCommit: () => Math.min(commit, log.flushedEndOffset),
      onResetStored: () => undefined,
      onTruncationDone: () => undefined,
      onPersisted: () => waiting.shift()!(),
      onStorageFailed: fail,
    },
  })
  const write = (request: PersistRequest<Buffer>): Promise<void> => {
    if (request.truncateTo !== null) storage.onTruncated(endOffsetAt(request.truncateTo))
    if (request.snapshot !== null) storage.onTruncated(0)
    for (const entry of request.entries) storage.onAppended(entry.end)
    commit = request.hardState?.commit ?? commit
    return new Promise((resolve) => {
      waiting.push(resolve)
      persister.submit(request)
    })
  }
  return {
    storage,
    write,
    compactTo: async (position) => {
      await log.deleteTo(toOffset(position))
    },
    // Reported writes must survive a power loss.
    reopen: () => driverOn({ fileSystem: fileSystem.crash({ keep: 'none' }), store: store.crash() }),
    close: async () => {
      await persister.close()
      await log.close()
    },
  }
}

const harness: StorageHarness<Buffer> = {
  create: () => driverOn({ fileSystem: new FakeFileSystem(), store: new MemoryStore() }),
  payload: (base, end, term, bytes) =>
    dataBatch({ baseOffset: base, epoch: term, recordCount: end - base, valueBytes: bytes }),
  sizeOf: (batch) => batch.length,
  equal: (a, b) => a.equals(b),
  // A snapshot of a partition is only the position at which its log starts.
  snapshots: false,
}

for (const check of storageConformance(harness)) test(check.name, check.run)
