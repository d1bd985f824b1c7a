/** Validates classic-protocol requests against their limits. Errors name the field, its value and the limit. */

import { StratalogError } from '@stratalog/proto'
import { groupFullError } from '../consumer-groups/group-limits.ts'
import type { GroupConfig } from '../consumer-groups/group-types.ts'
import type { ClassicGroup } from './classic-group.ts'
import type { ClassicJoin, ClassicSync } from './classic-types.ts'
import { estimateClassicValueBytes } from './classic-value.ts'

/** Size limit of a group's member metadata and, separately, of its assignments. Both must fit in one log record. */
const GROUP_BYTES_MAX = 8 * 1024 * 1024

export function checkJoin(request: ClassicJoin, config: GroupConfig): StratalogError | null {
  const { sessionTimeoutMs, protocolType, protocols } = request
  const { sessionTimeoutMinMs: min, sessionTimeoutMaxMs: max } = config
  if (sessionTimeoutMs < min || sessionTimeoutMs > max) {
    const text = `session timeout is ${sessionTimeoutMs} ms; it must be ${min} to ${max}`
    return new StratalogError('INVALID_SESSION_TIMEOUT', text, { metadata: { limit: String(max) } })
  }
  if (protocolType !== '' && protocols.length > 0) return null
  return new StratalogError(
    'INCONSISTENT_GROUP_PROTOCOL',
    'a joining member must specify a protocol type and at least one protocol',
  )
}

export function checkGroupBytes(classic: ClassicGroup, { groupId, protocols }: ClassicJoin): StratalogError | null {
  let bytes = estimateClassicValueBytes(classic.toValue())
  for (const { metadata } of protocols) bytes += metadata.length
  if (bytes <= GROUP_BYTES_MAX) return null
  const text = `the member metadata of group ${groupId} has ${bytes} bytes; the limit is ${GROUP_BYTES_MAX}`
  return groupFullError(text, GROUP_BYTES_MAX)
}

export function checkAssignmentBytes({ groupId, assignments }: ClassicSync): StratalogError | null {
  let bytes = 0
  for (const assignment of assignments.values()) bytes += assignment.length
  if (bytes <= GROUP_BYTES_MAX) return null
  const text = `the assignments of group ${groupId} have ${bytes} bytes; the limit is ${GROUP_BYTES_MAX}`
  return new StratalogError('INVALID_REQUEST', text, { metadata: { field: 'assignments' } })
}
