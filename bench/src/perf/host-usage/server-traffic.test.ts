import { equal } from 'node:assert/strict'
import { test } from 'node:test'
import { countSentSegments } from './server-traffic.ts'

const OUTPUT = [
  '0 0 127.0.0.1:9501 127.0.0.1:32824 users:(("node",pid=11,fd=34)) cubic rto:204 segs_out:6 data_segs_out:3 data_segs_in:5',
  '0 0 127.0.0.1:32824 127.0.0.1:9501 users:(("node",pid=12,fd=20)) cubic rto:204 segs_out:8 data_segs_out:5',
  // Another process, one that has sent nothing yet, and one that no process owns any more.
  '0 0 127.0.0.1:9401 127.0.0.1:40000 users:(("node",pid=111,fd=3)) cubic rto:204 data_segs_out:99',
  '0 0 127.0.0.1:9502 127.0.0.1:40001 users:(("node",pid=11,fd=35)) cubic rto:204',
  '0 0 127.0.0.1:9503 127.0.0.1:40002 cubic rto:204 data_segs_out:99',
  '',
].join('\n')

test('adds up what the connections of the processes have sent', () => {
  equal(countSentSegments(OUTPUT, [11, 12]), 8)
})
