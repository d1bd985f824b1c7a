import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { cycleIn, Graph, stronglyConnected } from './strongly-connected.ts'

function graphOf(targets: readonly (readonly number[])[]): Graph {
  const graph = new Graph()
  for (const [node, those] of targets.entries()) graph.add(node, those)
  return graph
}

/** Nodes that can be reached from one, over one edge or more. */
function reachable(targets: readonly (readonly number[])[], from: number): Set<number> {
  const found = new Set(targets[from])
  for (const node of found) for (const target of targets[node]!) found.add(target)
  return found
}

test('components are the nodes that reach one another, and each has a cycle', async () => {
  const graphs = fc.integer({ min: 1, max: 12 }).chain((nodeCount) => {
    return fc.array(fc.array(fc.nat(nodeCount - 1), { maxLength: 3 }), { minLength: nodeCount, maxLength: nodeCount })
  })
  await fc.assert(
    fc.property(graphs, (targets) => {
      const components = stronglyConnected(graphOf(targets))
      const reached = targets.map((_, node) => reachable(targets, node))
      for (const [node, those] of reached.entries()) {
        const expected = [...those].filter((other) => other !== node && reached[other]!.has(node))
        const component = components.find((each) => each.includes(node)) ?? [node]
        assert.deepEqual(component.filter((other) => other !== node).sort(), expected.sort())
      }
      for (const component of components) {
        const cycle = cycleIn(graphOf(targets), component)
        assert.ok(cycle.length > 1)
        for (const [index, node] of cycle.entries()) {
          assert.ok(targets[node]!.includes(cycle[(index + 1) % cycle.length]!))
        }
      }
    }),
  )
})

test('a chain of a million nodes needs no call stack', () => {
  const graph = new Graph()
  const length = 1_000_000
  for (let node = 0; node < length; node++) graph.add(node, [(node + 1) % length])
  assert.equal(stronglyConnected(graph)[0]?.length, length)
})
