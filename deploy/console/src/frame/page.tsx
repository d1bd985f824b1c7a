/** Selects the page and the title for a URL path. */
import { Brokers } from '../pages/brokers.tsx'
import { GroupPage } from '../pages/group.tsx'
import { Groups } from '../pages/groups.tsx'
import { Overview } from '../pages/overview.tsx'
import { TopicPage } from '../pages/topic.tsx'
import { Topics } from '../pages/topics.tsx'
import { PageHead } from '../parts/basics.tsx'
import { Lazy, LazyQueues, LazySchemas, LazyTables } from './lazy.tsx'
import { PAGES } from './pages.ts'
import { pageUrl, route } from './router.ts'

export function Page({ path }: { readonly path: readonly string[] }) {
  const [page = '', item, tab = '', subItem = null] = path
  switch (page) {
    case '':
      return <Overview />
    case 'topics':
      return item === undefined ? <Topics /> : <TopicPage key={item} name={item} tab={tab} item={subItem} />
    case 'groups':
      return item === undefined ? <Groups /> : <GroupPage key={item} group={item} />
    case 'queues':
      if (item === undefined) return <LazyQueues name="Queues" />
      return <LazyQueues name="QueuePage" key={item} queue={item} tab={tab} />
    case 'tables':
      return item === undefined ? <LazyTables name="Tables" /> : <LazyTables name="TablePage" key={item} topic={item} />
    case 'registry': {
      const schemaKey = route.value.query.get('id')
      if (item !== undefined) return <LazySchemas name="SubjectPage" key={item} subject={item} />
      if (schemaKey === null) return <LazySchemas name="Subjects" />
      return <LazySchemas name="SchemaPage" schemaKey={schemaKey} />
    }
    case 'transactions':
      return <Lazy name="Transactions" selectedName={item ?? null} />
    case 'brokers':
      return <Brokers brokerId={item === undefined ? null : Number(item)} />
    case 'access':
      return <Lazy name="AccessPage" />
    default:
      return (
        <>
          <PageHead title="Page not found" />
          <a href={pageUrl([])}>Overview</a>
        </>
      )
  }
}

/** Returns the page title. The most specific part comes first, because browsers truncate the end of a title. */
export function titleOf(path: readonly string[]): string {
  const names = path.slice(1).filter((part) => part !== 'records')
  const page = PAGES.find((each) => each.path === (path[0] ?? ''))?.name ?? 'Page not found'
  return names.length === 0 ? page : names.toReversed().join(' · ')
}
