/**
 * The suffixes of a test file say which command runs it, and whether it shares a process with other files.
 *
 * ```
 *  x.test.ts                   npm test
 *  x.system.test.ts            npm run test:system
 *  x.long.test.ts              npm run test:long
 *  x.isolated.test.ts          in a process of its own, because it changes or measures state of the whole process
 *  x.isolated.system.test.ts   likewise
 * ```
 */
export type TestTier = 'main' | 'system' | 'long'

export function tierOf(path: string): TestTier {
  return (/\.(system|long)\.test\.m?ts$/.exec(path)?.[1] as TestTier | undefined) ?? 'main'
}

/** Whether the file needs a process of its own. Long tests always get one. */
export function isIsolated(path: string): boolean {
  return path.includes('.isolated.') || tierOf(path) === 'long'
}

/** Whether `npm run check` runs the file: a test that is next to its source, and not in a `test` directory. */
export function isUnitTest(path: string): boolean {
  return tierOf(path) === 'main' && !path.includes('/test/')
}
