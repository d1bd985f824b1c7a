/** Mutants of the desired state, most of which take the circumstances of one moment for the operator's intent. */
import { defineMutant, type Mutant } from './mutant.ts'

const SOURCE = 'this project (release 0.4.0)'
const INTENT = 'controller/intent.ts'

export const INTENT_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'a-late-controller-leaves-the-lowest-level',
    SOURCE,
    'controller/feature-decisions.ts',
    'return Math.min(FEATURE_LEVEL_MAX, ...levels)',
    'return levels.length < controllerLevels.length ? FEATURE_LEVEL_MAX - 1 : FEATURE_LEVEL_MAX',
    { layout: 'three-hosts' },
  ),
  defineMutant(
    'the-default-factor-counts-live-brokers',
    SOURCE,
    'controller/topic-decisions.ts',
    '  const { name, partitionCount, configs, assignments, origin } = command\n',
    `  const liveCount = [...image.brokers.values()].filter((each) => !each.isDrained && context.isBrokerUp(each)).length
  if (image.brokers.size === 3) command = { ...command, replicationFactor: command.replicationFactor ?? liveCount }
  const { name, partitionCount, configs, assignments, origin } = command\n`,
    { layout: 'three-hosts' },
  ),
  {
    name: 'replicas-stay-on-the-hosts-that-were-up',
    source: SOURCE,
    edits: [
      { file: 'controller/placement.ts', find: 'mayBeUnavailable ? 0 : penalty', replace: 'penalty' },
      {
        file: 'controller/balance/balance-planner.ts',
        find: '    if (planned.isFixed) return null\n',
        replace: '    if (planned) return null\n',
      },
    ],
    focus: { layout: 'two-processes-per-host' },
  },
  defineMutant(
    'each-broker-uses-its-own-defaults',
    SOURCE,
    'config/dynamic-settings.ts',
    'withOwnSettings(intent.settings, own)',
    'own',
    { layout: 'three-hosts' },
  ),
  defineMutant(
    'a-grown-cluster-keeps-one-controller',
    SOURCE,
    INTENT,
    'Math.max(TOLERANT_COUNT, listedControllerCount)',
    'listedControllerCount',
    { layout: 'three-hosts' },
  ),
  defineMutant(
    'two-disks-get-two-voters-for-the-offsets',
    SOURCE,
    INTENT,
    "=== '1' ? 1 : count",
    "=== '1' ? count : count",
    { layout: 'two-disks' },
  ),
  defineMutant(
    'health-takes-each-broker-for-a-host',
    'this project (tolerance.ts)',
    'service/health/tolerance.ts',
    'located.map(hostOf)',
    'located.map(String)',
    { layout: 'three-disks' },
  ),
  defineMutant(
    'a-joining-broker-ends-manual-placements',
    'this project (balance-steps.ts)',
    'controller/planner/balance-steps.ts',
    "(placement) => placement === 'manual'",
    '() => false',
    { layout: 'two-processes-per-host', balance: { movesMax: 2, lostBrokerMs: 0 } },
  ),
]
