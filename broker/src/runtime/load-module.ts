/** Imports optional modules. Node remembers a failed import for ever, so none is attempted without file descriptors. */
import { closeSync, openSync } from 'node:fs'
import { devNull } from 'node:os'

const DESCRIPTOR_COUNT = 32
const loaded = new Set<string>()

/**
 * @param load has the same source text for the same modules.
 * Errors: EMFILE and ENFILE, after which another call may succeed; those of `load`.
 */
export async function loadModule<Module>(load: () => Promise<Module>): Promise<Module> {
  const source = String(load)
  const descriptors: number[] = []
  try {
    while (!loaded.has(source) && descriptors.length < DESCRIPTOR_COUNT) descriptors.push(openSync(devNull, 'r'))
  } finally {
    for (const descriptor of descriptors) closeSync(descriptor)
  }
  const module = await load()
  loaded.add(source)
  return module
}
