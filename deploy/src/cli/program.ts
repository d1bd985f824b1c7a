/** All subcommands of `stratalog`. */
import { readFileSync } from 'node:fs'
import { Command } from 'commander'
import { EXIT_STATUS_TEXT } from '../diagnostics/exit-status.ts'
import { addAclCommand } from './commands/acl.ts'
import { addBackupCommand, addRestoreCommand } from './commands/backup.ts'
import { addBrokerCommand } from './commands/broker.ts'
import { addBucketCommand } from './commands/bucket.ts'
import { addClusterCommand } from './commands/cluster.ts'
import { addCompletionCommand } from './commands/completion.ts'
import { addConsumeCommand } from './commands/consume.ts'
import { addDemoCommand } from './commands/demo.ts'
import { addDevCommand } from './commands/dev.ts'
import { addDoctorCommand } from './commands/doctor.ts'
import { addGroupCommand } from './commands/group.ts'
import { addImportCommand } from './commands/import.ts'
import { addKeyCommand } from './commands/key.ts'
import { addPartitionCommand } from './commands/partition.ts'
import { addProduceCommand } from './commands/produce.ts'
import { addProfileCommand } from './commands/profile.ts'
import { addQueueCommand } from './commands/queue.ts'
import { addQuotaCommand } from './commands/quota.ts'
import { addReplayCommand } from './commands/replay.ts'
import { addSchemaCommand } from './commands/schema.ts'
import { addSecurityCommand } from './commands/security.ts'
import { addSegmentCommand } from './commands/segment.ts'
import { addSiteCommand } from './commands/site.ts'
import { addSqlCommand } from './commands/sql.ts'
import { addTableCommand } from './commands/table.ts'
import { addTopCommand } from './commands/top.ts'
import { addTopicCommand } from './commands/topic.ts'
import { addTransactionCommand } from './commands/transaction.ts'
import { addUserCommand } from './commands/user.ts'
import { rejectDroppedOptions } from './dropped-options.ts'

export function createProgram(): Command {
  const program = new Command('stratalog')
    .description('Runs Stratalog brokers, manages their topics, and moves records in and out.')
    .version(packageVersion(), '-V, --version', 'print the version')
    .helpOption('-h, --help', 'show help')
    .helpCommand('help [command]', 'show help for a command')
    .showSuggestionAfterError()
    // Options after a subcommand's name belong to it, as in `broker list --output json`.
    .enablePositionalOptions()
    .configureOutput({ writeErr: () => {} })
    .exitOverride()
    .addHelpText('after', exitStatusHelp())
  addBrokerCommand(program)
  addDevCommand(program)
  addDemoCommand(program)
  addTopicCommand(program)
  addProduceCommand(program)
  addConsumeCommand(program)
  addKeyCommand(program)
  addReplayCommand(program)
  addSqlCommand(program)
  addTableCommand(program)
  addSchemaCommand(program)
  addGroupCommand(program)
  addQueueCommand(program)
  addTransactionCommand(program)
  addUserCommand(program)
  addAclCommand(program)
  addQuotaCommand(program)
  addClusterCommand(program)
  addSiteCommand(program)
  addDoctorCommand(program)
  addTopCommand(program)
  addPartitionCommand(program)
  addSegmentCommand(program)
  addBucketCommand(program)
  addSecurityCommand(program)
  addProfileCommand(program)
  addCompletionCommand(program)
  addBackupCommand(program)
  addRestoreCommand(program)
  addImportCommand(program)
  rejectDroppedOptions(program)
  return program
}

function exitStatusHelp(): string {
  const rows = EXIT_STATUS_TEXT.map(([status, text]) => `  ${String(status).padStart(3)}  ${text}`)
  return `\nExit status:\n${rows.join('\n')}\n`
}

function packageVersion(): string {
  const manifest: unknown = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'))
  return String((manifest as { version: unknown }).version)
}
