/** Rules for documents and comments: links and terminology. */
import { existsSync } from 'node:fs'
import { join, posix } from 'node:path'
import { ROOT, type SourceFile } from './source-tree.ts'

const CODE_BLOCK = /```[\s\S]*?```/g
const COMMENT_LINE = /^\s*(\/\/|\/?\*)/

/** Phrases that always have a standard replacement. */
const TERMS: readonly (readonly [RegExp, string])[] = [
  [/\banew\b/i, 'again, re-created or reopened'],
  [/\bst(ands?|ood) still\b/i, 'hangs, stalls or is paused'],
  [/\b(is|are) told\b/i, 'is notified or receives'],
  [/\bwhoever\b/i, 'the caller, any client, or another specific noun'],
  [/\bunder way\b/i, 'in flight or in progress'],
  [/\bmends\b/i, 'fixes or repairs'],
]

/**
 * Reports the phrases in TERMS. In source files it checks only comments, as strings may quote older releases.
 */
export function nonstandardTerms(files: readonly SourceFile[]): string[] {
  return files.flatMap(({ path, text }) => {
    const isSourceCode = /\.(tsx?|mjs)$/.test(path)
    return text.split('\n').flatMap((line, index) => {
      if (isSourceCode && !COMMENT_LINE.test(line)) return []
      return TERMS.flatMap(([pattern, replacement]) => {
        const [phrase] = pattern.exec(line) ?? []
        return phrase === undefined ? [] : [`${path}:${index + 1} has "${phrase}": write ${replacement}`]
      })
    })
  })
}

/** Reports relative links whose file or heading does not exist. */
export function brokenLinks(files: readonly SourceFile[]): string[] {
  const anchors = new Map(files.map(({ path, text }) => [path, anchorsOf(text)]))
  return files.flatMap(({ path, text }) =>
    [...text.replace(CODE_BLOCK, '').matchAll(/\]\(([^)\s]+)\)/g)].flatMap(([, target = '']) => {
      if (/^[a-z]+:/.test(target)) return []
      const [file = '', anchor] = target.split('#')
      const targetPath = file === '' ? path : posix.join(posix.dirname(path), file)
      const targetAnchors = anchors.get(targetPath)
      const exists =
        targetAnchors === undefined
          ? existsSync(join(ROOT, targetPath))
          : anchor === undefined || targetAnchors.has(anchor)
      return exists ? [] : [`${path} links to ${target}, which does not exist`]
    }),
  )
}

/** The anchors that GitHub gives the headings. A repeated heading gets a numeric suffix. */
function anchorsOf(text: string): Set<string> {
  const anchors = new Set<string>()
  for (const [, heading = ''] of text.replace(CODE_BLOCK, '').matchAll(/^#+ (.*)$/gm)) {
    const slug = heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-')
    let anchor = slug
    for (let count = 1; anchors.has(anchor); count++) anchor = `${slug}-${count}`
    anchors.add(anchor)
  }
  return anchors
}
