/** Public API of raft-ts: Raft without I/O. Start at {@link RawNode}; see README.md for a complete example. */
export { type ConfChange, type ConfChangeStep, type ConfState, confStateOf } from './core/conf-change.ts'
export { type Entry, type EntryKind, limitEntries } from './core/entry.ts'
export type { GroupId, NodeId, Position, Term } from './core/ids.ts'
export { isNodeId, isPosition, isTerm } from './core/ids.ts'
export { RaftInvariantError } from './core/invariant.ts'
export { changeMembership, isJoint, isMember, isVoter, type MembershipResult } from './core/membership.ts'
export type {
  AppendAcceptedMessage,
  AppendMessage,
  AppendRejectedMessage,
  Envelope,
  ForwardProposalMessage,
  HeartbeatMessage,
  HeartbeatResponseMessage,
  Message,
  MessageType,
  QuiesceMessage,
  ReadContext,
  ReadRequestMessage,
  ReadResponseMessage,
  SnapshotMessage,
  StaleTermMessage,
  TimeoutNowMessage,
  TransferRequestMessage,
  VoteRequestMessage,
  VoteResponseMessage,
} from './core/messages.ts'
export { type RaftOptions, RaftOptionsError } from './core/options.ts'
export type { Proposal } from './core/proposals.ts'
export type { Attestation, Committed, PersistRequest, ReadState, Ready, Role, SoftState } from './core/ready.ts'
export type {
  ProposalRejection,
  ProposeResult,
  ReadIndexResult,
  ReportResult,
  StepResult,
  TransferResult,
} from './core/results.ts'
export { type ChunkResult, type SnapshotChunk, SnapshotReceiver, SnapshotSender } from './core/snapshot-chunks.ts'
export type { ProgressState, ProgressStatus, Status } from './core/status.ts'
export type { HardState, InitialState, RaftStorage, Snapshot } from './core/storage.ts'
export type { TraceDetail, TraceEvent, TraceListener } from './core/trace.ts'
export { MemoryStorage, type MemoryStorageOptions } from './memory-storage.ts'
export { RawNode } from './raw-node.ts'
