/** Renders docs/acl-reference.md from the tables that the request handlers are tested against. */
import { ERRORS, type ErrorName } from '@stratalog/proto'
import { GRPC_ROWS } from './grpc-rows.ts'
import { httpRows } from './http-rows.ts'
import { KAFKA_ROWS } from './kafka-rows.ts'
import type { Denial, PermissionRow, Requirement } from './permission-rows.ts'

const INTRODUCTION = `# ACL reference

This page lists the ACL rules and the permissions that each request requires. They are the same for all protocols. To set up
authorization, see [Security](security.md).

The broker setting [\`authorization\`](config.md#authorization) is \`off\`, \`on\`, or \`log\`, which allows every request and logs those
that would be denied.

| Subject | Rule |
|---|---|
| Principal | \`User:NAME\` matches exactly; \`User:*\` matches all users. Users in \`super.users\` may do everything. |
| Resource | A topic, a group, a transactional id or the cluster, matched by literal name, by prefix, or by \`*\` for all names. |
| Precedence | A deny ACL overrides every allow ACL. Anything that no ACL allows is denied. |
| Implied operations | Allowing Read, Write, Delete or Alter also allows Describe. Allowing AlterConfigs also allows DescribeConfigs. A deny ACL implies nothing. |

- Without Describe on a topic, a client gets the same error whether or not the topic exists.
- A request for several topics or groups fails only for the unauthorized ones.
- A group member that subscribes by pattern does not see matching topics that it may not describe. If they are assigned to it, they stay unread.
- A client with Describe but not DescribeConfigs on a topic sees only the setting \`max.message.bytes\`, which producers need.
- Setting or changing a topic's \`table.location\` also requires AlterConfigs on the cluster, in every protocol and in forks and restores, because brokers
  and writers access the location with their own credentials. Sending the value that already applies, or an empty one, does not.
- A table writer needs Read on the group \`stratalog-table-writers\`, and on the topics that it writes.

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
extend nothing, and a call that has expired or was revoked stays ended. HTTP requests are not extended.
The health check counts against \`limits.connection.streams.max\`: on a connection at that limit, it waits for another call to end.

## Permissions by request

A request needs all permissions that are separated by semicolons; "or" separates alternatives. The first missing permission determines the error:
\`TOPIC_AUTHORIZATION_FAILED\`, \`GROUP_AUTHORIZATION_FAILED\`, \`TRANSACTIONAL_ID_AUTHORIZATION_FAILED\` or \`CLUSTER_AUTHORIZATION_FAILED\`,
according to its resource type, unless the table names the error. "Filtered" means that the request succeeds, but the response omits what the
client may not see.

Kafka requests need the same permissions as in Apache Kafka 4.4.0, with [a few exceptions](kafka.md#differences-from-kafka).

This page is generated from the tables in \`broker/src/testing/permissions\`, which every request is tested against. To update it, run
\`broker/src/test/security/permissions.test.ts\` with \`UPDATE=1\`.
`

const CATALOG = `### Iceberg catalog

The paths follow \`/iceberg/v1\`. [HTTP API](http.md#iceberg-catalog) describes the catalog and its tokens.

| Requests | Permissions |
|---|---|
| \`POST /oauth/tokens\`, \`GET /config\`, the namespace and view requests, metrics reports | none |
| \`GET /namespaces/topics/tables\` | Describe on Topic (filtered) |
| \`HEAD /namespaces/topics/tables/{topic}\` | Describe on Topic |
| \`GET /namespaces/topics/tables/{topic}\` | Read on Topic |

ACLs protect a table's metadata in the catalog. Its files are protected only by the permissions of the directory or bucket.
`

/** The authorization error code of each resource type. */
const ERROR_BY_RESOURCE_TYPE: Readonly<Record<string, Denial>> = {
  topic: 29,
  group: 30,
  cluster: 31,
  'transactional-id': 53,
}

export function rightsPage(): string {
  return [
    INTRODUCTION,
    '### Kafka\n',
    tableOf(KAFKA_ROWS, (name) => name),
    '### gRPC\n',
    tableOf(GRPC_ROWS, (path) => path.slice(path.lastIndexOf('.') + 1).replace('/', '.')),
    '### HTTP\n',
    tableOf(httpRows(), (request) => `\`${request}\``),
    CATALOG,
  ].join('\n')
}

/** Renders a Markdown table. Requests that need the same permissions share a row. */
function tableOf(
  rows: readonly Pick<PermissionRow, 'request' | 'remark' | 'needs'>[],
  nameOf: (request: string) => string,
): string {
  const requestsByPermissions = new Map<string, string[]>()
  for (const { request, remark, needs } of rows) {
    const permissions = needs.map(requirementText).join('; ') || 'none'
    const requests = requestsByPermissions.get(permissions) ?? []
    requests.push(`${nameOf(request)}${remark === '' ? '' : ` (${remark})`}`)
    requestsByPermissions.set(permissions, requests)
  }
  const lines = [...requestsByPermissions].map(
    ([permissions, requests]) => `| ${requests.join(', ')} | ${permissions} |`,
  )
  return ['| Requests | Permissions |', '|---|---|', ...lines, ''].join('\n')
}

/** Describes a requirement. The error is named only if it is not the usual one for the resource type. */
function requirementText({ anyOf, denial }: Requirement): string {
  const text = anyOf.map(toKafkaNotation).join(' or ') || 'always denied'
  const isUsualError =
    anyOf.length > 0 && anyOf.every((permission) => ERROR_BY_RESOURCE_TYPE[permission.split(' ')[1]!] === denial)
  return isUsualError ? text : `${text} (${denialText(denial)})`
}

/** Converts `describe-configs topic` to Kafka's notation, DescribeConfigs on Topic. */
function toKafkaNotation(permission: string): string {
  const [operation, type] = permission.split(' ').map((word) => {
    return word.replace(/(^|-)([a-z])/g, (_, _hyphen, letter: string) => letter.toUpperCase())
  })
  return `${operation} on ${type}`
}

function denialText(denial: Denial): string {
  if (denial === 'left out') return 'filtered'
  const name = (Object.keys(ERRORS) as ErrorName[]).find((each) => ERRORS[each].code === denial)
  return `\`${name}\``
}
