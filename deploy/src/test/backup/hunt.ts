/** Runs in a child process with a mutant: tries random histories until one of them fails. */
import { huntSeeds } from '@stratalog/broker/simulation'
import { runRandomHistory } from './random-history.ts'

await huntSeeds((seed) =>
  runRandomHistory(seed).then(
    () => null,
    (error: unknown) => ({
      invariant: 'exact restore',
      message: String(error)
        .split(/[\n\u2028]/, 40)
        .join('\n'),
    }),
  ),
)
