/** Loads a client library by name, on demand. */
import type { ClientLibrary, LibraryName } from './client-library.ts'

export async function loadLibrary(name: LibraryName): Promise<ClientLibrary> {
  if (name === 'stratalog') return (await import('./own-library.ts')).stratalogLibrary
  return await (await import('./kafka-library.ts')).kafkaLibrary(name)
}
