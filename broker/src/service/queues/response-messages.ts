/** Request-reply over queues: the message with a worker's response, as clients send it and brokers forward it. */

import { bufferOf, stratalog } from '@stratalog/proto'
import { EMPTY_BODY, type PeerRequestType } from '../../peer/peer-requests.ts'
import { protobufCodec } from '../protobuf-codec.ts'

export interface JobResponse {
  /** `replyTo` and `correlationId` are copied from the job's headers. */
  readonly replyTo: string
  readonly correlationId: string
  readonly value: Buffer | null
  /** The reason why the job failed and will never have a response; null if there is a response. */
  readonly failure: string | null
}

/** The request that forwards a worker's response to another broker. */
export const FORWARD_JOB_RESPONSE: PeerRequestType<JobResponse, null> = {
  kind: 'answer-job',
  timeoutMs: 5000,
  request: protobufCodec(stratalog.v1.AnswerJobRequest, (response) => response, jobResponseOf),
  response: EMPTY_BODY,
}

export function jobResponseOf({ replyTo, correlationId, value, failure }: stratalog.v1.AnswerJobRequest): JobResponse {
  return { replyTo, correlationId, value: bufferOf(value), failure }
}
