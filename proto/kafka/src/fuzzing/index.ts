/** `@stratalog/kafka/fuzzing`: fuzz targets for Kafka requests and responses, for `npm run fuzz`. */
import { isDeepStrictEqual } from 'node:util'
import * as generated from '../generated/apis.ts'
import { decodeResponse, readRequest, readRequestHeader } from '../wire/frame.ts'
import { KafkaMessageError } from '../wire/message-error.ts'
import type { Api, Draft, MessageType } from '../wire/message-type.ts'
import { KafkaReader } from '../wire/reader.ts'
import { KafkaWriter } from '../wire/writer.ts'
import { readGoldenMessages } from './golden-messages.ts'

/** Mirrors FuzzTarget of `@stratalog/proto/fuzzing`, because this package does not depend on that one. */
interface Target {
  readonly name: string
  readonly samples: () => readonly Buffer[]
  readonly parse: (input: Buffer) => void
  /** Whether the error is the parser's own rejection of bad input, rather than a bug. */
  readonly isRefusal: (error: unknown) => boolean
}

const apis = new Map(Object.values(generated).map((api) => [api.key, api as Api<unknown, unknown>]))
const isRefusal = (error: unknown): boolean => error instanceof KafkaMessageError

function apiOf(key: number): Api<unknown, unknown> {
  const api = apis.get(key)
  if (api === undefined) throw new KafkaMessageError(`no API has the key ${key}`)
  return api
}

/** Checks that an accepted message survives an encode and decode round trip. */
function checkRoundTrip<Message>(type: MessageType<Message>, version: number, message: Message): void {
  const writer = new KafkaWriter()
  type.write(writer, version, message as Draft<Message>)
  const decoded = type.read(new KafkaReader(Buffer.concat(writer.finish())), version)
  if (!isDeepStrictEqual(decoded, message))
    throw new Error(`${type.name} ${version} changed in an encode and decode round trip`)
}

const requests: Target = {
  name: 'network/kafka-request',
  samples: () => readGoldenMessages('request').map(({ frame }) => frame),
  parse: (input) => {
    const reader = new KafkaReader(input)
    const { apiKey, apiVersion } = readRequestHeader(reader)
    const api = apiOf(apiKey)
    checkRoundTrip(api.request, apiVersion, readRequest(api, apiVersion, reader))
  },
  isRefusal,
}

/** Fuzzes responses. Each input starts with the API key and version, which a response frame does not contain. */
const responses: Target = {
  name: 'network/kafka-response',
  samples: () =>
    readGoldenMessages('response').map(({ api, version, frame }) => {
      const head = Buffer.alloc(4)
      head.writeInt16BE(api.key)
      head.writeInt16BE(version, 2)
      return Buffer.concat([head, frame])
    }),
  parse: (input) => {
    const reader = new KafkaReader(input)
    const api = apiOf(reader.int16())
    const version = reader.int16()
    checkRoundTrip(api.response, version, decodeResponse(api, version, input.subarray(reader.position)).message)
  },
  isRefusal,
}

/** The fuzz targets for this package's parsers. */
export const kafkaFuzzTargets: readonly Target[] = [requests, responses]
