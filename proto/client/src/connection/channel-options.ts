/**
 * gRPC channel options, tuned for few, large messages on long-lived streams.
 *
 * They override these defaults of grpc-js 1.14.7, the pinned version:
 * - 64 KiB flow-control windows, which move only 64 KiB per round trip;
 * - the retry layer, which acknowledges writes early and keeps a copy of them;
 * - one shared connection for all channels to an address;
 * - channelz, which has a cost even when unused.
 *
 * The options make grpc-js send one ping per second. A healthy connection therefore always receives data, and
 * connection-watch.ts can treat silence as a failure. The ping timeout is disabled, because it would close working
 * connections on a slow link, where a ping queues behind earlier writes and the timeout ignores other incoming data.
 */
import type { ChannelOptions } from '@grpc/grpc-js'

const FLOW_CONTROL_WINDOW_BYTES = 16 * 1024 * 1024
/** Time from a ping's response to the next ping. */
const PING_INTERVAL_MS = 1_000
/** The longest delay that a timer supports. */
const NEVER_MS = 2 ** 31 - 1

/** @param receiveMessageBytesMax the size limit for a message from the broker. */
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
