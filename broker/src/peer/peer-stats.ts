/** Counters of the peer network since its start, over all connections, for metrics and tests. */
export class PeerStats {
  framesSent = 0
  /** The subset of `framesSent` with Raft messages. */
  raftFramesSent = 0
  framesReceived = 0
  /** The subset of `framesReceived` of a kind that only a newer release knows. */
  framesIgnored = 0
  bytesSent = 0
  bytesReceived = 0
  /** This and the following counters count Raft messages only. */
  messagesSent = 0
  messagesReceived = 0
  /** Messages dropped because there was no connection or its queue was full; see PeerListener.onSendFailed. */
  messagesUnsent = 0
  /** Messages dropped because their sender was not allowed to replicate; see PeerListener.mayReplicate. */
  messagesRefused = 0
}
