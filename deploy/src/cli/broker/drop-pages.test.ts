import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFile, statfs, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { missingTool, temporaryDirectory } from '@stratalog/test-support'
import { dropPages } from './drop-pages.ts'

const MIB = 1024 * 1024
/** File system types of ext4 and XFS. Others, such as tmpfs, may have no backing store. */
const DISK_TYPES: readonly number[] = [0xef53, 0x5846_5342]

function cachedBytes(path: string): number | null {
  const { status, stdout } = spawnSync('fincore', ['--bytes', '--noheadings', '--output=RES', path])
  return status === 0 ? Number(stdout) : null
}

test('only the given range is evicted from the page cache, and the file is unchanged', async (t) => {
  const directory = temporaryDirectory(t)
  const [path, content] = [join(directory, 'file'), Buffer.alloc(12 * MIB, 'pages')]
  await writeFile(path, content, { flush: true })
  if (cachedBytes(path) === null) return t.skip(missingTool('fincore'))
  const isCounted = DISK_TYPES.includes((await statfs(directory)).type) && cachedBytes(path) === content.length
  if (!isCounted) return t.skip('needs the page cache of ext4 or XFS')
  await dropPages(path, 4 * MIB, 8 * MIB)
  const leftBytes = cachedBytes(path)!
  assert.ok(leftBytes > 4 * MIB && leftBytes < 12 * MIB, `${leftBytes} bytes are cached`)
  assert.ok((await readFile(path)).equals(content))
})

test('a deleted file is not an error', async () => {
  await assert.doesNotReject(dropPages(join(tmpdir(), `stratalog-gone-${process.pid}`), 0, MIB))
})
