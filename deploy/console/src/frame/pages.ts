/** The pages in the navigation bar, each with the shortcut key that follows `g`. */
export const PAGES: readonly { readonly path: string; readonly name: string; readonly key: string }[] = [
  { path: '', name: 'Overview', key: 'o' },
  { path: 'topics', name: 'Topics', key: 't' },
  { path: 'groups', name: 'Groups', key: 'g' },
  { path: 'queues', name: 'Queues', key: 'q' },
  { path: 'tables', name: 'Tables', key: 'i' },
  { path: 'registry', name: 'Schemas', key: 's' },
  { path: 'brokers', name: 'Brokers', key: 'b' },
  { path: 'transactions', name: 'Transactions', key: 'x' },
  { path: 'access', name: 'Access', key: 'a' },
]
