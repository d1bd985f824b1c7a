/** Shows the CLI command that is equivalent to a page, with this cluster's address. */
import { shellQuote } from '@stratalog/proto/terminal-text'
import { bootstrapOf, useCluster } from '../api/cluster.ts'
import { session } from '../api/session.ts'
import { type CommandWords, commandLine } from '../format/command-line.ts'
import { Command } from './basics.tsx'

interface CliCommandProps {
  readonly words: CommandWords
  /** A line to pipe into the command. */
  readonly input?: string | undefined
}

export function CliCommand({ words, input }: CliCommandProps) {
  const { data } = useCluster()
  const user = session.value?.user
  const command = commandLine(
    [...words, ...(user ? ['--login', user, '--password-file', 'FILE'] : [])],
    bootstrapOf(data.value),
  )
  if (input === undefined) return <Command text={command} />
  // The `echo` of some shells interprets backslashes.
  const print = input.includes('\\') ? "printf '%s\\n'" : 'echo'
  return <Command text={`${print} ${shellQuote(input)} | ${command}`} />
}

/** Replaces an empty list with the command that creates its first item. */
export function FirstStep({ text, words }: CliCommandProps & { readonly text: string }) {
  return (
    <div class="empty">
      <p>{text}</p>
      <CliCommand words={words} />
    </div>
  )
}
