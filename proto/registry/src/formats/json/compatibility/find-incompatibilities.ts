/**
 * Compares two schema graphs.
 *
 * Each pair of shapes is assumed to be compatible until its rules fail, and then the pairs that relied on it are
 * evaluated again. A pair fails at most once, so recursive schemas terminate, shared definitions are compared once, and
 * the call stack does not grow with the schema.
 */
import { shortText } from '@stratalog/proto'
import type { SchemaNode } from '../schema-node.ts'
import { compareShapes, hasSubschemas } from './compare-shapes.ts'
import { type Comparison, type Shape, shapeOf } from './shape.ts'

const MESSAGE_COUNT_MAX = 100
/** Bounds the memory of a comparison. */
const PAIR_COUNT_MAX = 250_000

interface Pair {
  readonly writer: Shape
  readonly reader: Shape
  isCompatible: boolean
  /** The pairs whose verdicts assume that this one is compatible. */
  readonly dependents: Set<Pair>
}

/** Returns messages of the form `CHANGE at LOCATION: description`. A shared definition is reported once. */
export function findIncompatibilities(writer: SchemaNode, reader: SchemaNode): string[] {
  const verdicts = new Verdicts()
  const root = verdicts.pairOf(shapeOf(writer), shapeOf(reader))
  if (!verdicts.settle()) {
    return [`TOO_COMPLEX at #: the check requires comparing more than ${PAIR_COUNT_MAX} pairs of subschemas`]
  }
  const messages: string[] = []
  // The map grows during the iteration.
  const locations = new Map(root.isCompatible ? [] : [[root, '#']])
  for (const [pair, location] of locations) {
    if (messages.length >= MESSAGE_COUNT_MAX) break
    compareShapes(pair.writer, pair.reader, {
      accepts: (writer, reader) => verdicts.accepts(writer, reader, pair),
      descend(path, writerNode, readerNode) {
        const [writer, reader] = [shapeOf(writerNode), shapeOf(readerNode)]
        if (verdicts.accepts(writer, reader, pair)) return true
        const child = verdicts.pairOf(writer, reader)
        if (!locations.has(child)) locations.set(child, location + path)
        return false
      },
      report(change, path, description) {
        messages.push(`${change} at ${shortText(location + path, 300)}: ${description}`)
      },
    })
  }
  return messages.slice(0, MESSAGE_COUNT_MAX)
}

class Verdicts {
  readonly #pairs = new Map<Shape, Map<Shape, Pair>>()
  readonly #pending = new Set<Pair>()
  #pairCount = 0

  pairOf(writer: Shape, reader: Shape): Pair {
    const byReader = this.#pairs.getOrInsertComputed(writer, () => new Map())
    return byReader.getOrInsertComputed(reader, () => {
      const pair: Pair = { writer, reader, isCompatible: true, dependents: new Set() }
      this.#pending.add(pair)
      this.#pairCount++
      return pair
    })
  }

  /** Returns the current verdict. If it changes, `dependent` is evaluated again. */
  accepts(writer: Shape, reader: Shape, dependent: Pair): boolean {
    if (!hasSubschemas(writer, reader)) return this.#evaluate(writer, reader, dependent)
    if (this.#pairCount > PAIR_COUNT_MAX) return this.#pairs.get(writer)?.get(reader)?.isCompatible ?? true
    const pair = this.pairOf(writer, reader)
    pair.dependents.add(dependent)
    return pair.isCompatible
  }

  /** Evaluates pairs until no verdict changes. Returns false if there are too many. */
  settle(): boolean {
    for (const pair of this.#pending) {
      this.#pending.delete(pair)
      if (pair.isCompatible && !this.#evaluate(pair.writer, pair.reader, pair)) {
        pair.isCompatible = false
        for (const dependent of pair.dependents) this.#pending.add(dependent)
      }
      if (this.#pairCount > PAIR_COUNT_MAX) return false
    }
    return true
  }

  #evaluate(writer: Shape, reader: Shape, pair: Pair): boolean {
    let isCompatible = true
    const comparison: Comparison = {
      accepts: (writer, reader) => this.accepts(writer, reader, pair),
      descend(_path, writer, reader) {
        const isAccepted = comparison.accepts(shapeOf(writer), shapeOf(reader))
        isCompatible &&= isAccepted
        return isAccepted
      },
      report() {
        isCompatible = false
      },
    }
    compareShapes(writer, reader, comparison)
    return isCompatible
  }
}
