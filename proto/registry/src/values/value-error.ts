/** The error for a value or payload that does not match its schema. Serializers that load no format share it. */
export { ValueError } from '@stratalog/proto/input-values'
