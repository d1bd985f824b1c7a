/** Shows the CLI command that is equivalent to a page, with this cluster's address. */
import { bootstrapOf, useCluster } from '../api/cluster.ts'
import { commandLine } from '../format/command-line.ts'
import { Command } from './basics.tsx'

export function Shell({ words }: { readonly words: readonly (string | number | false)[] }) {
  const { data } = useCluster()
  return <Command text={commandLine(words, bootstrapOf(data.value))} />
}
