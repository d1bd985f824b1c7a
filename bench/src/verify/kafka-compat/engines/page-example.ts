/** Extracts programs and configurations from the docs, so that the checks run what users copy. */
import { readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'

const DOCS = new URL('../../../../../docs/', import.meta.url)
const FENCED = /^```(\w+)\n(.*?)^```$/gms

/** Returns the page's code block that begins with `firstLine`. Throws if there is none. */
export async function readDocExample(page: string, language: string, firstLine: string): Promise<string> {
  const text = await readFile(fileURLToPath(new URL(page, DOCS)), 'utf8')
  for (const [, blockLanguage, example = ''] of text.matchAll(FENCED)) {
    if (blockLanguage === language && example.startsWith(firstLine)) return example
  }
  throw new Error(`docs/${page} has no ${language} example that begins with "${firstLine}"`)
}
