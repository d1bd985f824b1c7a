/**
 * The suffix of a test file says which command runs it, and whether it shares a process with other files.
 *
 * ```
 *  x.test.ts            npm test              shared process
 *  x.isolated.test.ts   npm test              own process: it changes or measures state of the whole process
 *  x.system.test.ts     npm run test:system   own process
 *  x.long.test.ts       npm run test:long     own process
 * ```
 */
export type TestKind = 'shared' | 'isolated' | 'system' | 'long'

export function kindOf(path: string): TestKind {
  return (/\.(isolated|system|long)\.test\.m?ts$/.exec(path)?.[1] as TestKind | undefined) ?? 'shared'
}

/** Whether `npm test` runs the file. */
export function isInMainTier(path: string): boolean {
  return kindOf(path) === 'shared' || kindOf(path) === 'isolated'
}

/** Whether `npm run check` runs the file: a test that is next to its source, and not in a `test` directory. */
export function isUnitTest(path: string): boolean {
  return isInMainTier(path) && !path.includes('/test/')
}
