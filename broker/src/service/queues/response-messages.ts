/** Request-reply over queues: the message with a worker's response, as clients send it and brokers forward it. */
import { stratalog } from '@stratalog/proto'
import { EMPTY_BODY, type PeerRequestType } from '../../peer/peer-requests.ts'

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
  request: {
    encode: ({ value, failure, ...address }) => {
      const content = { ...(value !== null && { value }), ...(failure !== null && { failure }) }
      return Buffer.from(stratalog.v1.AnswerJobRequest.encode({ ...address, ...content }).finish())
    },
    decode: (bytes) => jobResponseOf(stratalog.v1.AnswerJobRequest.decode(bytes)),
  },
  response: EMPTY_BODY,
}

export function jobResponseOf(message: stratalog.v1.AnswerJobRequest.$Properties): JobResponse {
  const { replyTo, correlationId, value, failure } = message
  const bytes = value ? Buffer.from(value.buffer, value.byteOffset, value.byteLength) : null
  return { replyTo: replyTo ?? '', correlationId: correlationId ?? '', value: bytes, failure: failure ?? null }
}
