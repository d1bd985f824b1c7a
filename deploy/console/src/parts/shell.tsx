/** Shows the CLI command that is equivalent to a page, with this cluster's address. */
import { shellQuote } from '@stratalog/proto/terminal-text'
import { bootstrapOf, useCluster } from '../api/cluster.ts'
import { commandLine } from '../format/command-line.ts'
import { Command } from './basics.tsx'

interface CliCommandProps {
  /** The arguments after `stratalog`; `false` entries are omitted. */
  readonly words: readonly (string | number | false)[]
  /** A line to pipe into the command with `echo`. */
  readonly input?: string
}

export function CliCommand({ words, input }: CliCommandProps) {
  const { data } = useCluster()
  const command = commandLine(words, bootstrapOf(data.value))
  return <Command text={input === undefined ? command : `echo ${shellQuote(input)} | ${command}`} />
}
