import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryBudget } from './memory-budget.ts'
import { MemoryFileSystem } from './memory-file-system.ts'
import { WindowsRenames } from './windows-renames.ts'

test('a file is replaced while it is being read, and while another process briefly has it open', async () => {
  const files = new MemoryFileSystem(new MemoryBudget(1e6))
  await files.writeFileAtomic('/log', Buffer.from('old'))
  await files.writeFileAtomic('/new', Buffer.from('new'))
  let [openCount, foreignAttempts] = [0, 2]
  const renames = new WindowsRenames()
  const handle = await renames.open('/log', async () => {
    const file = await files.open('/log')
    const close = file.close.bind(file)
    openCount++
    return Object.assign(file, { close: () => close().then(() => void openCount--) })
  })
  const read = async (): Promise<string> => {
    const buffer = Buffer.alloc(3)
    await handle.read(buffer, 0)
    return String(buffer)
  }
  const before = read()
  const renamed = renames.rename('/log', async () => {
    assert.equal(openCount, 0)
    if (foreignAttempts-- > 0) throw Object.assign(new Error('busy'), { code: 'EPERM' })
    await files.rename('/new', '/log')
  })
  assert.deepEqual(await Promise.all([before, read(), renamed]), ['old', 'new', undefined])
  await handle.close()
  assert.equal(openCount, 0)
})
