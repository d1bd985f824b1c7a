/** The page that lists consumer groups with their lag and stalls. */
import type { Group, GroupList as GroupAnswer } from '@stratalog/proto/http-api'
import { useRef } from 'preact/hooks'
import { seesAllGroups } from '../api/session.ts'
import { useApi } from '../api/source.ts'
import { integerText } from '../format/numbers.ts'
import { PageHead } from '../parts/basics.tsx'
import { FilterInput, filterText, matcher, NoMatch } from '../parts/filter-input.tsx'
import { NoneVisible } from '../parts/none-visible.tsx'
import { ErrorList, Section } from '../parts/section.tsx'
import { FirstStep } from '../parts/shell.tsx'
import { inPreviousOrder } from '../parts/steady-order.ts'
import { byUrgency, GroupList, toneOfGroup } from './group-list.tsx'
import { lagText } from './health-texts.ts'

export function Groups() {
  const source = useApi('listGroups', {})
  const list = source.data.value
  const groups = list?.groups ?? []
  const unhealthyCount = groups.filter((group) => toneOfGroup(group) !== null).length
  return (
    <>
      <PageHead title="Consumer groups">
        {list !== null && groups.length > 0 && !source.isStale && (
          <p class="sum">
            {integerText(groups.length)},{' '}
            {unhealthyCount === 0
              ? lagText(list)
              : `${integerText(unhealthyCount)} ${unhealthyCount === 1 ? 'needs' : 'need'} attention`}
          </p>
        )}
      </PageHead>
      <Section source={source} rows={12}>
        {(data) => <FilteredGroups response={data} />}
      </Section>
    </>
  )
}

function FilteredGroups({ response: { groups, errors } }: { readonly response: GroupAnswer }) {
  // The order of the last render, which is kept so that rows do not move when the data is refreshed.
  const previousOrder = useRef<readonly string[]>([])
  const keyOf = ({ group }: Group): string => group
  const sorted = inPreviousOrder([...groups].sort(byUrgency), keyOf, previousOrder.current)
  previousOrder.current = sorted.map(keyOf)
  const matches = matcher(filterText())
  const matchingGroups = sorted.filter(({ group, topics }) => matches(`${group} ${topics.join(' ')}`))
  if (groups.length === 0 && errors.length === 0) {
    if (!seesAllGroups()) return <NoneVisible items="consumer groups" resource="group" />
    return <FirstStep text="No consumer groups yet. Start one with:" words={['consume', 'TOPIC', '--group', 'NAME']} />
  }
  return (
    <>
      <ErrorList errors={errors} />
      <FilterInput label="Filter groups" placeholder="Filter by group or topic" />
      {matchingGroups.length > 0 && <GroupList groups={matchingGroups} />}
      {matchingGroups.length === 0 && groups.length > 0 && <NoMatch item="group" />}
    </>
  )
}
