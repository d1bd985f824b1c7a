/** Runs in a child process with a mutant: tries random histories until one of them fails. */
import { huntSeeds } from '@stratalog/broker/simulation'
import { runQueueHistory } from './run-history.ts'

await huntSeeds((seed) =>
  runQueueHistory(seed).then(
    () => null,
    (error: unknown) => ({ invariant: 'agreement with the model', message: String(error) }),
  ),
)
