/** Mutation testing: applies one mutant (a deliberate bug) at a time, and simulates it in a child process. */
import { spawn } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { applyEdit, type MutantDefinition } from './mutant-definition.ts'

/** A catalogue of mutants and the simulator that must catch them. */
export interface MutantCatalogue<Focus> {
  /** The mutants. */
  readonly bugs: readonly MutantDefinition<Focus>[]
  /** Directory of the files that the mutants edit. */
  readonly sources: URL
  /**
   * The script that calls {@link runSeedsUntilViolation}. It receives {@link MutantDefinition.focus} as a JSON
   * argument.
   */
  readonly script: URL
  /** Time limit for one seed. A run that exceeds it is considered stuck, and the mutant counts as caught. */
  readonly stuckMs: number
}

/** The result of running the simulator against one mutant. */
export interface MutantResult {
  readonly bug: MutantDefinition<unknown>
  /** Name of the violated invariant; `stuck` for a timeout, `exception` for another failure; null if not caught. */
  readonly invariant: string | null
  /** The seed that caught the mutant, or the last seed that was tried. */
  readonly seed: number
  readonly seconds: number
  readonly detail: string
}

/** A line of the child's output: the seed that it is about to run, or the violation that this seed found. */
interface SeedMessage {
  readonly seed: number
  /** The CPU time that the child has used before this seed. */
  readonly cpuMs?: number
  readonly invariant?: string
  readonly detail?: string
}

/** Checks that every edit of a mutant still matches the sources. Throws an Error that names the first mismatch. */
export async function checkMutant(
  { sources }: Pick<MutantCatalogue<unknown>, 'sources'>,
  bug: MutantDefinition<unknown>,
): Promise<void> {
  const texts = new Map<string, string>()
  for (const edit of bug.edits) {
    const text = texts.get(edit.file) ?? (await readFile(new URL(edit.file, sources), 'utf8'))
    texts.set(edit.file, applyEdit(text, edit, bug.name))
  }
}

/**
 * Applies the mutant and runs the simulator against it.
 * @param budgetMs the CPU time after which no further seed is tried. Elapsed time would depend on the machine's load.
 */
export async function runMutant<Focus>(
  { sources, script, stuckMs }: MutantCatalogue<Focus>,
  bug: MutantDefinition<Focus>,
  budgetMs: number,
): Promise<MutantResult> {
  const startMs = Date.now()
  const preloadUrl = new URL('./apply-mutant.ts', import.meta.url).href
  const args = ['--conditions=typescript-source', '--import', preloadUrl, fileURLToPath(script)]
  const env = { ...process.env, MUTANT: JSON.stringify({ directory: sources.href, bug }), NODE_OPTIONS: '' }
  const child = spawn(process.execPath, [...args, JSON.stringify(bug.focus ?? {})], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env,
  })
  let lastMessage: SeedMessage = { seed: 0 }
  let stopped: { readonly invariant: string | null } | null = null
  const stop = (invariant: string | null): void => {
    stopped = { invariant }
    child.kill('SIGKILL')
  }
  let stuckTimer = setTimeout(() => stop('stuck'), stuckMs)
  const errors: Buffer[] = []
  child.stderr.on('data', (chunk: Buffer) => errors.push(chunk))
  const childClosed = new Promise<number | null>((resolve) => child.once('close', resolve))
  for await (const line of createInterface({ input: child.stdout })) {
    lastMessage = JSON.parse(line) as SeedMessage
    if ((lastMessage.cpuMs ?? 0) > budgetMs) stop(null)
    clearTimeout(stuckTimer)
    stuckTimer = setTimeout(() => stop('stuck'), stuckMs)
  }
  const status = await childClosed
  clearTimeout(stuckTimer)
  if (status !== 0 && stopped === null) throw new Error(`${bug.name} did not run: ${Buffer.concat(errors).toString()}`)
  const { seed, detail = '' } = lastMessage
  const { invariant } = (stopped as { readonly invariant: string | null } | null) ?? {
    invariant: lastMessage.invariant ?? null,
  }
  return { bug, invariant, seed, seconds: (Date.now() - startMs) / 1000, detail }
}

/** Runs seeds 1, 2, 3, ... until a run violates an invariant. Reports each seed and the violation to the parent. */
export async function runSeedsUntilViolation(
  run: (seed: number) => Promise<{ readonly invariant: string; readonly message: string } | null>,
): Promise<void> {
  for (let seed = 1; ; seed++) {
    const { user, system } = process.cpuUsage()
    console.log(JSON.stringify({ seed, cpuMs: (user + system) / 1000 }))
    const violation = await run(seed)
    if (violation === null) continue
    console.log(JSON.stringify({ seed, invariant: violation.invariant, detail: violation.message }))
    return
  }
}

/** Like {@link runSeedsUntilViolation}, but for simulations that throw on a violation. */
export async function runSeedsUntilThrown(run: (seed: number) => unknown): Promise<void> {
  await runSeedsUntilViolation(async (seed) => {
    try {
      await run(seed)
      return null
    } catch (error) {
      return { invariant: error instanceof Error ? error.name : 'exception', message: String(error) }
    }
  })
}
