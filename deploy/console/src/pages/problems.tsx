/** The list of cluster health problems, each with its consequence, its duration and a link to the cause. */
import { CONSEQUENCE_LABELS } from '@stratalog/proto/consequences'
import type { Place, Problem } from '@stratalog/proto/http-api'
import type { ComponentChildren } from 'preact'
import { brokerPageUrl, groupPageUrl, pageUrl, recordPageUrl, tablePageUrl, topicPageUrl } from '../frame/router.ts'
import { Age, Command, SeverityMark, type Tone } from '../parts/basics.tsx'
import { toSentence } from '../parts/section.tsx'

export function toneOf({ severity }: Problem): Tone {
  return severity === 'urgent' ? 'bad' : 'warn'
}

export function Problems({ problems }: { readonly problems: readonly Problem[] }) {
  return (
    <ol class="problems">
      {problems.map((problem) => {
        const links = linksOf(problem)
        return (
          <ProblemItem
            key={`${problem.kind} ${problem.title}`}
            tone={toneOf(problem)}
            title={problem.title}
            consequence={CONSEQUENCE_LABELS[problem.consequence]}
            sinceAtMs={problem.sinceAtMs}
            links={links}
          >
            <p>{toSentence(problem.text)}</p>
            {links.length === 0 && problem.command !== null && <Command text={problem.command} />}
          </ProblemItem>
        )
      })}
    </ol>
  )
}

export function ProblemItem({
  tone,
  title,
  consequence,
  sinceAtMs,
  links,
  children,
}: {
  readonly tone: Tone
  readonly title: string
  readonly consequence?: string
  readonly sinceAtMs: number | null
  readonly links: ComponentChildren
  readonly children: ComponentChildren
}) {
  return (
    <li class={tone}>
      <SeverityMark tone={tone} />
      <div>
        {consequence !== undefined && <span class="consequence">{consequence}</span>}
        <h2>{title}</h2>
        {children}
      </div>
      <span class="since num">{sinceAtMs !== null && <Age atMs={sinceAtMs} />}</span>
      <span class="next">{links}</span>
    </li>
  )
}

/** Returns a problem's links. The link to its cause comes first, such as the record that a group is stuck on. */
function linksOf({ kind, place }: Problem): ComponentChildren[] {
  if (kind.startsWith('table-')) {
    const { topic } = place
    return [
      topic === undefined ? <a href={pageUrl(['tables'])}>Tables</a> : <a href={tablePageUrl(topic)}>Open the table</a>,
    ]
  }
  const links = placeLinks(place)
  if (kind === 'disk-full' || kind === 'disk-filling')
    links.push(<a href={pageUrl(['topics'], { sort: 'size' })}>Largest topics</a>)
  if (kind === 'lagging-group' && links.length === 0) links.push(<a href={pageUrl(['groups'])}>Groups</a>)
  return links
}

function placeLinks({ topic, partition, offset, group, brokerId, transaction }: Place): ComponentChildren[] {
  const links: ComponentChildren[] = []
  if (transaction !== undefined) {
    links.push(<a href={pageUrl(['transactions', transaction])}>Open the transaction</a>)
  } else if (topic !== undefined && partition !== undefined && offset !== undefined) {
    links.push(<a href={recordPageUrl(topic, partition, offset)}>Open the record</a>)
  } else if (topic !== undefined && partition !== undefined) {
    links.push(<a href={topicPageUrl(topic, 'partitions', partition)}>Open the partition</a>)
  } else if (topic !== undefined) {
    links.push(<a href={topicPageUrl(topic, 'partitions')}>Open the topic</a>)
  }
  if (group !== undefined) links.push(<a href={groupPageUrl(group)}>Open the group</a>)
  if (brokerId !== undefined) links.push(<a href={brokerPageUrl(brokerId)}>Open broker {brokerId}</a>)
  return links
}
