import assert from 'node:assert/strict'
import { Socket } from 'node:net'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { until } from '@stratalog/test-support'
import { HandshakeQueue } from './handshake-queue.ts'

test('a storm of handshakes is spread over turns, in order, without the clients that have left', async () => {
  const begun: Socket[] = []
  const queue = new HandshakeQueue((socket) => begun.push(socket))
  const sockets = Array.from({ length: 1000 }, () => new Socket())
  for (const socket of sockets) queue.add(socket)
  assert.equal(begun.length, 1)
  sockets.splice(500, 1)[0]!.destroy()
  await setImmediate()
  assert.ok(begun.length < 500, `${begun.length} have begun in one turn`)
  await until(() => begun.length === sockets.length)
  assert.ok(begun.every((socket, index) => socket === sockets[index]))
})
