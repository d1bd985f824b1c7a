/** docs/acl-reference.md, made from the table that the handlers are tested with. */
import { ERRORS, type ErrorName } from '@stratalog/proto'
import { GRPC_ROWS } from './grpc-rows.ts'
import { httpRows } from './http-rows.ts'
import { KAFKA_ROWS } from './kafka-rows.ts'
import type { Need, Refusal, RightsRow } from './right-rows.ts'

const TEXT = `# Rights

Made from the table in \`broker/src/testing/rights\` that every request is tested with; \`UPDATE=1\` with
\`broker/src/test/rights.test.ts\` rewrites it.

The setting \`rights\` of the [brokers](config.md#rights) says whether clients may do only what the ACLs of the cluster allow: \`off\`,
\`on\`, or \`log\`, with which nothing is refused and the log of the brokers names what would be. All protocols have the same rules.

| Rule | |
|---|---|
| Who | \`User:NAME\`, exactly as written; \`User:*\` is everybody. Those in \`super.users\` may do everything |
| What | an ACL names a topic, a group, a transactional id or the cluster: one name, all names that begin with it, or \`*\` for all |
| Allow and deny | an ACL that denies wins over every one that allows. What none allows is refused |
| Included | Read, Write, Delete and Alter include Describe, and AlterConfigs includes DescribeConfigs. Denying them includes nothing |

- A topic that a client may not describe is refused in the same way whether it exists or not.
- A request about several topics or groups is refused for those alone that the client has no right to.
- A group member that subscribes by a pattern is not told of matching topics that it may not describe. They stay unread if they are
  assigned to it.
- Who may describe a topic, but not its settings, sees \`max.message.bytes\` alone, which producers need.

## Revocation

A broker re-authorizes its open streams and waiting requests as soon as it applies a change of ACLs or users, and when a token or a client
certificate expires. From then on it delivers nothing more; data that it has already handed to the network may still arrive. A write that was
already accepted is completed. \`super.users\` changes only with a restart, which ends everything that is open.

| Open operation | A permission is lost | The user is removed, the password changes, or the token expires |
|---|---|---|
| gRPC fetch, produce and metadata streams; \`FetchRecords\` | \`TOPIC_AUTHORIZATION_FAILED\` for the topic; other topics continue | \`SESSION_ENDED\`; a data connection is closed |
| gRPC \`Work\`, \`TakeJobs\`, \`RequestJob\`, \`Heartbeat\` and other waits | the call fails with the authorization error | \`SESSION_ENDED\` |
| Kafka \`Fetch\`, \`ShareFetch\`, \`JoinGroup\`, \`SyncGroup\` | an immediate response with the authorization error | an immediate response without records (\`REBALANCE_IN_PROGRESS\` for groups), then the connection is closed; after an expiry the client may re-authenticate instead |
| HTTP long polls and \`records.ndjson\` uploads | 403 | 401 |
| Other HTTP uploads | 403 when the body is complete | 401 |
| Server-sent events, \`records.ndjson\` downloads, WebSockets | a last event, line or message with the error | the same, with \`SESSION_ENDED\` |

- After \`SESSION_ENDED\` the Node clients authenticate again. If that fails, they report \`SASL_AUTHENTICATION_FAILED\` and stop.
- Jobs that a revoked worker had received are redelivered and have used an attempt. Jobs that it had not received do not count against \`queue.attempts\`.
- A request to a queue whose caller is revoked stays in the queue; only its response is lost. The client does not repeat it.

## Re-authentication

A gRPC call expires with its token, or \`connections.max.reauth.ms\` after it began, unless its client re-authenticates first. The Node clients
do so on each connection with open calls: after they renew a token, and every 20 seconds. Other gRPC clients can do the same:

1. Send a random \`stratalog-session-id\` in the metadata of every call.
2. Before the expiry, call \`grpc.health.v1.Health/Check\` on the same connection with that id, valid credentials and \`stratalog-reauthenticate: true\`.

The broker extends the open calls that have the same connection, session id, user and mechanism. So clients that share a connection through
a proxy do not extend each other's calls; a proxy that sends the health check over another connection prevents the extension. Invalid credentials
extend nothing, and a call that has expired or was revoked stays ended. HTTP requests and calls to 0.2.0 brokers are not extended.
The health check counts against \`limits.connection.streams.max\`: on a connection at that limit, it waits for another call to end.

## What each request needs

Rights with "or" between them are enough by themselves. "Left out" means an answer without what the client may not see. Kafka's requests need
what they need at Apache Kafka 4.4.0, with [three exceptions](kafka.md#differences-from-kafka).
`

export function rightsPage(): string {
  return [
    TEXT,
    '### Kafka\n',
    tableOf(KAFKA_ROWS, (name) => name),
    '### gRPC\n',
    tableOf(GRPC_ROWS, (path) => path.slice(path.lastIndexOf('.') + 1).replace('/', '.')),
    '### HTTP\n',
    tableOf(httpRows(), (request) => `\`${request}\``),
  ].join('\n')
}

function tableOf(
  rows: readonly Pick<RightsRow, 'request' | 'remark' | 'needs'>[],
  nameOf: (request: string) => string,
): string {
  const lines = rows.map(({ request, remark, needs }) => {
    const rights = needs.map(rightText).join('; ')
    const refusals = [...new Set(needs.map(({ refusal }) => refusalText(refusal)))].join('; ')
    return `| ${nameOf(request)}${remark === '' ? '' : `, ${remark}`} | ${rights || 'none'} | ${refusals} |`
  })
  return ['| Request | Rights | Without them |', '|---|---|---|', ...lines, ''].join('\n')
}

function rightText({ anyOf }: Need): string {
  return anyOf.map(inWords).join(' or ') || 'nobody may'
}

/** `describe-configs topic` is DescribeConfigs on Topic, as Kafka writes it. */
function inWords(right: string): string {
  const [operation, type] = right.split(' ').map((word) => {
    return word.replace(/(^|-)([a-z])/g, (_, _hyphen, letter: string) => letter.toUpperCase())
  })
  return `${operation} on ${type}`
}

function refusalText(refusal: Refusal): string {
  if (refusal === 'left out') return refusal
  const name = (Object.keys(ERRORS) as ErrorName[]).find((each) => ERRORS[each].code === refusal)
  return `\`${name}\``
}
