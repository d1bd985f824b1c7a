/**
 * `@stratalog/test-support`: the seed and depth of a test run, seeded random values, deadlines, polling, temporary
 * directories, and skip reasons.
 */

export { completes, NEVER_MS } from './deadline.ts'
export { eventually, until } from './polling.ts'
export { type TestRandom, testRandom } from './random.ts'
export { fixedSeeds, IS_DEEP, scaled, TEST_DEPTH, TEST_SEED, testSeedRange } from './seeds.ts'
export { readStrict, SEED_MAX } from './settings.ts'
export { isMissingTool, missingTool } from './skips.ts'
export { TemporaryDirectory, temporaryDirectory } from './temporary-directory.ts'
