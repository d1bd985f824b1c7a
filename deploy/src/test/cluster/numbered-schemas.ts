/** Avro schemas that differ by a number and are all compatible, and registry clients for single brokers. */
import { connectSchemaRegistry, type SchemaRegistryClient } from '@stratalog/client'

export { SCHEMAS_TOPIC } from '@stratalog/proto'

/** The text is in the form in which the registry returns it. */
export function numberedSchema(number: number): { readonly schema: string } {
  const fields = [{ name: `field_${number}`, type: 'int', default: 0 }]
  return { schema: JSON.stringify({ type: 'record', name: 'Event', fields }) }
}

export function registryAt(...addresses: readonly string[]): SchemaRegistryClient {
  return connectSchemaRegistry(addresses.map((address) => `http://${address}`).join(','))
}
