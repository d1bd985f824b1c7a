/**
 * Client configuration files for a secured cluster: a profile for the CLI and Node services, and properties for Kafka's
 * Java clients and tools. Certificates are inlined, so that a file works wherever it is copied.
 */
import type { KeyedCertificate } from '@stratalog/broker'

/** A client's credentials. */
export type ClientCredentials = { readonly user: string; readonly password: string } | KeyedCertificate

export interface ClientFile {
  /** `HOST:PORT[,...]` */
  readonly bootstrap: string
  /** The CA certificate, PEM. */
  readonly ca: string
  readonly credentials: ClientCredentials
}

/** Renders `client.env`, a file of environment variables. */
export function renderProfile({ bootstrap, ca, credentials }: ClientFile): string {
  const values = {
    BOOTSTRAP: bootstrap,
    TLS_CA: ca,
    ...('user' in credentials
      ? { USER: credentials.user, PASSWORD: credentials.password }
      : { TLS_CERT: credentials.certificate, TLS_KEY: credentials.key }),
  }
  const lines = Object.entries(values).map(([name, value]) => `STRATALOG_${name}="${value.trimEnd()}"\n`)
  return `# For the CLI: stratalog --profile FILE ...; for services: node --env-file=FILE ...\n${lines.join('')}`
}

export function renderJavaProperties({ bootstrap, ca, credentials }: ClientFile): string {
  const authProperties =
    'user' in credentials
      ? {
          'security.protocol': 'SASL_SSL',
          'sasl.mechanism': 'SCRAM-SHA-512',
          'sasl.jaas.config': `org.apache.kafka.common.security.scram.ScramLoginModule required username=${quoteJaasString(credentials.user)} password=${quoteJaasString(credentials.password)};`,
        }
      : {
          'security.protocol': 'SSL',
          'ssl.keystore.type': 'PEM',
          'ssl.keystore.certificate.chain': credentials.certificate,
          'ssl.keystore.key': credentials.key,
        }
  const values = {
    'bootstrap.servers': bootstrap,
    ...authProperties,
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.certificates': ca,
  }
  const lines = Object.entries(values).map(([name, value]) => `${name}=${escapePropertyValue(value)}\n`)
  return `# For Kafka's Java clients and tools: --command-config FILE. Java clients before 2.7 cannot read PEM.\n${lines.join('')}`
}

/** Quotes a JAAS string. */
function quoteJaasString(text: string): string {
  return `"${text.replaceAll(/["\\]/g, '\\$&')}"`
}

/** Escapes a value for a properties file, which Java may read as ISO 8859-1. */
function escapePropertyValue(value: string): string {
  return value
    .trimEnd()
    .replaceAll('\\', '\\\\')
    .replaceAll('\n', '\\n')
    .replaceAll(/[^ -~]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
