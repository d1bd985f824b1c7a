/** Traffic counters of the broker-to-broker network, totaled over all connections. Tests read them. */
export class PeerStats {
  /** Sent frames that contain Raft messages. */
  raftFramesSent = 0
  /** Received frames that were ignored because only a newer release knows their type. */
  framesIgnored = 0
  /** This and the following counters count Raft messages only. */
  messagesSent = 0
  messagesReceived = 0
  /** Messages dropped because there was no connection or its queue was full; see PeerListener.onSendFailed. */
  messagesUnsent = 0
  /** Messages dropped because their sender was not allowed to replicate; see PeerListener.mayReplicate. */
  messagesRefused = 0
}
