/**
 * Extracts the imports, functions and names of a TypeScript file.
 *
 * Node replaces the types with spaces, which preserves line numbers, and acorn parses the result. JSX files are
 * compiled with esbuild instead, and their line numbers come from its source map.
 */
import { createRequire, SourceMap, type SourceMapPayload, stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'
import { type AnyNode, parse } from 'acorn'
import { ROOT, type SourceFile } from './source-tree.ts'

export interface FunctionSpan {
  /** Name of the function, or of its variable or property, else `anonymous`. */
  readonly name: string
  readonly line: number
  readonly lineCount: number
}

/** A place where the code reads an identifier or an `object.property` expression. */
export interface NameUse {
  readonly name: string
  readonly line: number
}

export interface FileSyntax {
  readonly functions: readonly FunctionSpan[]
  readonly names: readonly NameUse[]
}

/** Returns the module specifiers of a file's imports and re-exports, including type-only ones. */
export function importSpecifiers(text: string): string[] {
  const code = text.replace(/\/\*[\s\S]*?\*\//g, '').replace(/^\s*\/\/.*$/gm, '')
  const statement = /^\s*(?:import|export)\b[^'"`;]*?\bfrom\s+'([^']+)'|^\s*import\s+'([^']+)'|\bimport\(\s*'([^']+)'/gm
  return [...code.matchAll(statement)].map((match) => match[1] ?? match[2] ?? match[3] ?? '')
}

const syntaxCache = new WeakMap<SourceFile, FileSyntax>()

export function readSyntax(file: SourceFile): FileSyntax {
  let syntax = syntaxCache.get(file)
  if (syntax === undefined) {
    try {
      syntax = parseFile(file)
    } catch (cause) {
      throw new Error(`${file.path} cannot be parsed`, { cause })
    }
    syntaxCache.set(file, syntax)
  }
  return syntax
}

/** The part of esbuild's API that is used here. It is declared here because only the console depends on esbuild. */
interface Compiler {
  transformSync(
    text: string,
    options: { readonly loader: 'tsx'; readonly jsx: 'automatic'; readonly sourcemap: true },
  ): { readonly code: string; readonly map: string }
}

interface JavaScriptCode {
  readonly code: string
  /** Maps a line and column of `code` to the line in the original file. */
  readonly lineOf: (line: number, column: number) => number
}

function toJavaScript({ path, text }: SourceFile): JavaScriptCode {
  if (path.endsWith('.tsx')) {
    const { transformSync } = createRequire(join(ROOT, 'deploy/console/package.json'))('esbuild') as Compiler
    const { code, map } = transformSync(text, { loader: 'tsx', jsx: 'automatic', sourcemap: true })
    const lines = new SourceMap(JSON.parse(map) as SourceMapPayload)
    const lineOf = (line: number, column: number): number => {
      const entry = lines.findEntry(line - 1, column)
      return 'originalLine' in entry ? entry.originalLine + 1 : 0
    }
    return { code, lineOf }
  }
  const code = path.endsWith('.ts') ? withoutWarning(() => stripTypeScriptTypes(text)) : text
  return { code, lineOf: (line) => line }
}

function parseFile(file: SourceFile): FileSyntax {
  const { code, lineOf } = toJavaScript(file)
  const tree = parse(code, { ecmaVersion: 'latest', sourceType: 'module', locations: true, allowHashBang: true })
  const functions: FunctionSpan[] = []
  const names: NameUse[] = []
  visit(tree, null, null, (node, parent, key) => {
    const { start, end } = node.loc!
    const line = (): number => lineOf(start.line, start.column)
    if (isFunction(node)) {
      const last = lineOf(end.line, Math.max(0, end.column - 1))
      functions.push({ name: functionName(node, parent), line: line(), lineCount: last - line() + 1 })
    } else if (node.type === 'MemberExpression' && node.object.type === 'Identifier' && !node.computed) {
      if (node.property.type === 'Identifier') {
        names.push({ name: `${node.object.name}.${node.property.name}`, line: line() })
      }
    } else if (node.type === 'Identifier' && isRead(parent, key)) {
      names.push({ name: node.name, line: line() })
    }
  })
  return { functions, names }
}

type Visitor = (node: AnyNode, parent: AnyNode | null, key: string | null) => void

function visit(node: AnyNode, parent: AnyNode | null, key: string | null, visitor: Visitor): void {
  visitor(node, parent, key)
  for (const [name, child] of Object.entries(node)) {
    for (const each of Array.isArray(child) ? child : [child]) {
      if (isNode(each)) visit(each, node, name, visitor)
    }
  }
}

function isNode(value: unknown): value is AnyNode {
  return typeof value === 'object' && value !== null && 'type' in value && typeof value.type === 'string'
}

function isFunction(node: AnyNode): boolean {
  return (
    node.type === 'FunctionDeclaration' || node.type === 'FunctionExpression' || node.type === 'ArrowFunctionExpression'
  )
}

function functionName(node: AnyNode, parent: AnyNode | null): string {
  if ('id' in node && isNode(node.id) && node.id.type === 'Identifier') return node.id.name
  if (parent === null) return 'anonymous'
  const holder = 'key' in parent ? parent.key : 'id' in parent ? parent.id : null
  return isNode(holder) && 'name' in holder && typeof holder.name === 'string' ? holder.name : 'anonymous'
}

/** Whether the identifier is read as a value, as opposed to naming a property, a method or a declaration. */
function isRead(parent: AnyNode | null, key: string | null): boolean {
  if (parent === null) return false
  if (parent.type === 'MemberExpression') return key === 'object' || parent.computed
  if (key === 'key') return 'computed' in parent && parent.computed === true
  return !(key === 'id' || key === 'params' || key === 'local' || key === 'imported' || key === 'exported')
}

/**
 * Runs `action` with Node's warnings suppressed. Otherwise every report would warn that type stripping is experimental.
 */
function withoutWarning<Result>(action: () => Result): Result {
  const emit = process.emitWarning
  process.emitWarning = () => {}
  try {
    return action()
  } finally {
    process.emitWarning = emit
  }
}
