/** SaslHandshake and SaslAuthenticate. Each connection's {@link KafkaAuthenticator} decides when they are allowed. */
import { SaslAuthenticate, SaslHandshake } from '@stratalog/kafka'
import { type KafkaHandler, kafkaHandler } from '../handler.ts'

export function saslHandlers(): readonly KafkaHandler[] {
  return [
    kafkaHandler(SaslHandshake, SaslHandshake.request.versions, (context, request) => {
      return context.authenticator.handshake(context, request)
    }),
    kafkaHandler(SaslAuthenticate, SaslAuthenticate.request.versions, (context, request) => {
      return context.authenticator.authenticate(context, request)
    }),
  ]
}
