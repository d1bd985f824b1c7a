/** Lists the subjects of the schema registry: all of them, or those of one topic. */
import { openRegisterSchema, openSetCompatibility } from '../../actions/schema-actions.tsx'
import {
  type SubjectVersion,
  subjectPath,
  useCompatibility,
  useRegistry,
  useSubjectsWithPrefix,
} from '../../api/registry.ts'
import { isRestricted, mayDo, usesExternalRegistry } from '../../api/session.ts'
import { integerText, UNKNOWN } from '../../format/numbers.ts'
import { printableText } from '../../format/printable-text.ts'
import { pageUrl, replaceQuery, route } from '../../frame/router.ts'
import { Choice, PageHead, Warnings } from '../../parts/basics.tsx'
import { Button } from '../../parts/controls.tsx'
import { FilterInput, filterText, matcher } from '../../parts/filter-input.tsx'
import { NoneVisible } from '../../parts/none-visible.tsx'
import { Section } from '../../parts/section.tsx'
import { TableFrame } from '../../parts/table.tsx'

const COLUMNS = [
  { name: 'Subject' },
  { name: 'Type' },
  { name: 'Latest version', kind: 'num' },
  { name: 'Schema id', kind: 'num p2' },
  { name: 'Compatibility', kind: 'p2' },
]
const VIEWS = [
  ['', 'Active'],
  ['deleted', 'Deleted'],
] as const
const SHOWN_MAX = 50

export function Subjects() {
  const isDeleted = route.value.query.get('view') === 'deleted'
  const source = useRegistry<readonly string[]>(isDeleted ? 'subjects?deletedOnly=true' : 'subjects')
  const level = useCompatibility(null)
  return (
    <>
      <PageHead title="Schemas">
        <Choice
          label="Subjects"
          choices={VIEWS}
          value={isDeleted ? 'deleted' : ''}
          onChoose={(view) => replaceQuery({ view })}
        />
        {level !== null && <p class="sum">Default compatibility: {level}</p>}
        <span class="grow" />
        {level !== null && mayDo('alter-cluster-configs') && (
          <Button text="Change default…" onClick={() => openSetCompatibility(null, level)} />
        )}
        <RegisterButton subject="" />
      </PageHead>
      <ExternalRegistryNotice />
      <Section source={source}>{(subjects) => <FilteredSubjects subjects={subjects} isDeleted={isDeleted} />}</Section>
    </>
  )
}

export function TopicSubjects({ topic }: { readonly topic: string }) {
  const source = useSubjectsWithPrefix(`${topic}-`)
  return (
    <Section source={source}>
      {(all) => {
        const subjects = [`${topic}-key`, `${topic}-value`].filter((subject) => all.includes(subject))
        return (
          <>
            <ExternalRegistryNotice />
            {subjects.length > 0 ? (
              <SubjectTable subjects={subjects} isDeleted={false} />
            ) : (
              <div class="empty">
                <p>{`The registry has no subject ${topic}-key or ${topic}-value.`}</p>
                <RegisterButton subject={`${topic}-value`} />
              </div>
            )}
          </>
        )
      }}
    </Section>
  )
}

function RegisterButton({ subject }: { readonly subject: string }) {
  return mayDo('change-schemas') ? (
    <Button text="Register schema…" onClick={() => openRegisterSchema(subject, null)} />
  ) : null
}

function ExternalRegistryNotice() {
  const text =
    'This is the built-in registry. The broker decodes and encodes records with the one at schema.registry.url.'
  return <Warnings texts={usesExternalRegistry() ? [text] : []} />
}

interface SubjectList {
  readonly subjects: readonly string[]
  /** Whether the subjects are soft-deleted. */
  readonly isDeleted: boolean
}

function FilteredSubjects({ subjects, isDeleted }: SubjectList) {
  if (subjects.length === 0) {
    const items = isDeleted ? 'deleted subjects' : 'subjects'
    return isRestricted() ? <NoneVisible items={items} resource="topic" /> : <p class="empty">There are no {items}.</p>
  }
  const shown = subjects.filter(matcher(filterText())).slice(0, SHOWN_MAX)
  return (
    <>
      <FilterInput label="Filter subjects" placeholder="Filter by name" />
      <SubjectTable subjects={shown} isDeleted={isDeleted} />
      {shown.length < subjects.length && (
        <p class="empty">{`${shown.length} of ${integerText(subjects.length)} are shown.`}</p>
      )}
    </>
  )
}

function SubjectTable({ subjects, isDeleted }: SubjectList) {
  return (
    <TableFrame label="Subjects" columns={COLUMNS}>
      {subjects.map((subject) => (
        <SubjectRow key={subject} subject={subject} isDeleted={isDeleted} />
      ))}
    </TableFrame>
  )
}

function SubjectRow({ subject, isDeleted }: { readonly subject: string; readonly isDeleted: boolean }) {
  const latest = useRegistry<SubjectVersion>(`${subjectPath(subject)}/versions/latest?deleted=${isDeleted}`).data.value
  const level = useCompatibility(subject)
  return (
    <tr>
      <td>
        <a href={pageUrl(['registry', subject])}>{printableText(subject)}</a>
      </td>
      <td>{latest === null ? UNKNOWN : (latest.schemaType ?? 'AVRO')}</td>
      <td class="num">{latest?.version ?? UNKNOWN}</td>
      <td class="num p2">{latest?.id ?? UNKNOWN}</td>
      <td class="p2">{level ?? UNKNOWN}</td>
    </tr>
  )
}
