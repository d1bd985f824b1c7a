import { deepEqual } from 'node:assert/strict'
import { test } from 'node:test'
import { ReplySplitter } from './beanstalkd-connection.ts'

const SENT = Buffer.from('USING a\r\nRESERVED 7 6\r\nab\r\ncd\r\nINSERTED 8\r\n')
const REPLIES = [
  { line: 'USING a', job: null },
  { line: 'RESERVED 7 6', job: 'ab\r\ncd' },
  { line: 'INSERTED 8', job: null },
]

test('responses are parsed whole, regardless of chunk boundaries', () => {
  for (let cut = 0; cut <= SENT.length; cut++) {
    const splitter = new ReplySplitter()
    const replies = [...splitter.push(SENT.subarray(0, cut)), ...splitter.push(SENT.subarray(cut))]
    deepEqual(
      replies.map(({ line, job }) => ({ line, job: job?.toString() ?? null })),
      REPLIES,
    )
  }
})
