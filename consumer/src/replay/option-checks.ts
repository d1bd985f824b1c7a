/** `@stratalog/consumer/option-checks` (internal): lets the CLI sort and check options before it connects. */

export { whereFilterOf } from './engine/record-filter.ts'
export { REPLAY_OPTION_NAMES } from './engine/replay-options.ts'
export { checkOptionRules, type OptionRule } from './option-rules.ts'
export { PLAN_OPTIONS } from './plan-options.ts'
export { FORM_OPTION_NAMES } from './sinks/form-options.ts'
