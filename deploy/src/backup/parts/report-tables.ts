/** Reports how to continue the tables of restored topics. A restore leaves tables alone; see table-settings.ts. */
import { shellQuote } from '@stratalog/proto/terminal-text'
import { formatNames } from '../backup-summary.ts'
import { isOriginalTopicStillPresent, type RestoreRun } from '../restore-run.ts'
import { TABLE_LOCATION } from '../table-settings.ts'

export function reportTables(run: RestoreRun): void {
  const { plan, options, targets, skipped } = run
  const topics = plan.topics.filter((topic) => {
    if (topic.tableLocation === null || skipped.has(topic.name)) return false
    return !isOriginalTopicStillPresent(run, topic) && !targets.get(topic.name)?.configs[TABLE_LOCATION]
  })
  const [first] = topics
  if (first === undefined) return
  const setLocation = `stratalog topic alter ${first.name} --set ${TABLE_LOCATION}=${shellQuote(first.tableLocation!)}`
  const adopt = `stratalog table adopt ${first.name} --from checkpoint`
  const others = topics.length === 1 ? '' : '; --output json has the locations of the others'
  options.onWarning({
    code: 'TABLES_NOT_RESTORED',
    message: `${TABLE_LOCATION} is not restored, because a table belongs to one topic: ${formatNames(topics.map(({ name }) => name))}`,
    hint: `if the saved topic is gone, continue its table before producers resume, with \`${setLocation}\` and \`${adopt}\`${others}`,
  })
}
