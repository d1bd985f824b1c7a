/**
 * gRPC channel options, tuned for few, large messages on long-lived streams.
 *
 * They override defaults of grpc-js 1.14.7, which is pinned: 64 KiB windows would move only 64 KiB per round trip; the
 * retry layer acknowledges writes early and keeps a copy; channels to one address would share a connection; channelz
 * has a cost even when unused.
 *
 * grpc-js sends pings, but its ping timeout is disabled. That timeout ignores other incoming data, and a ping queues
 * behind earlier writes, so it would cut working connections on a slow link. One ping per second ensures that every
 * connection receives data, which connection-watch.ts monitors.
 */
import type { ChannelOptions } from '@grpc/grpc-js'

const FLOW_CONTROL_WINDOW_BYTES = 16 * 1024 * 1024
/** Time from a ping's response to the next ping. */
const PING_INTERVAL_MS = 1_000
/** The longest delay that a timer supports. */
const NEVER_MS = 2 ** 31 - 1

/** @param receiveMessageBytesMax largest message from the broker. */
export function channelOptions(clientId: string, receiveMessageBytesMax: number): ChannelOptions {
  return {
    'grpc-node.flow_control_window': FLOW_CONTROL_WINDOW_BYTES,
    'grpc.max_receive_message_length': receiveMessageBytesMax,
    'grpc.max_send_message_length': -1,
    'grpc.enable_retries': 0,
    'grpc.per_rpc_retry_buffer_size': 0,
    'grpc.use_local_subchannel_pool': 1,
    'grpc.enable_channelz': 0,
    'grpc.enable_http_proxy': 0,
    'grpc.keepalive_time_ms': PING_INTERVAL_MS,
    'grpc.keepalive_timeout_ms': NEVER_MS,
    'grpc.keepalive_permit_without_calls': 1,
    'grpc.initial_reconnect_backoff_ms': 100,
    'grpc.max_reconnect_backoff_ms': 2_000,
    'grpc.service_config_disable_resolution': 1,
    'grpc.primary_user_agent': clientId,
  }
}
