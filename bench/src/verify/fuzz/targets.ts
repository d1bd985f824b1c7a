/** Every parser that is fuzzed. */
import { brokerFuzzTargets } from '@stratalog/broker/fuzzing'
import { consumerFuzzTargets } from '@stratalog/consumer/fuzzing'
import { kafkaFuzzTargets } from '@stratalog/kafka/fuzzing'
import { type FuzzTarget, protoFuzzTargets } from '@stratalog/proto/fuzzing'
import { commandFuzzTargets } from 'stratalog/fuzzing'

export const FUZZ_TARGETS: readonly FuzzTarget[] = [
  ...protoFuzzTargets,
  ...kafkaFuzzTargets,
  ...brokerFuzzTargets,
  ...consumerFuzzTargets,
  ...commandFuzzTargets,
].sort((left, right) => (left.name < right.name ? -1 : 1))
