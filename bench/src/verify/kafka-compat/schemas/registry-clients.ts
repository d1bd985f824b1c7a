/** Pinned versions of schema registry clients, each wrapped by a program in `bench/programs/schemas`. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { SchemaType } from '@stratalog/registry'
import { buildGoProgram, type ClientProgram, GO_MODULES } from '../client-programs.ts'
import { installNodePackages } from '../node-packages.ts'
import { installPythonPackage } from '../python-packages.ts'

export interface RegistryClient {
  readonly name: string
  /** The formats in which both Stratalog and this client, by default, keep a long above 2^53 exact. */
  readonly exactLongFormats: readonly SchemaType[]
  readonly supportsIdHeader: boolean
  readonly supportsMessageIndexes: boolean
  /** Installs the client. Rejects if the machine lacks the required toolchain. */
  readonly prepare: () => Promise<Omit<ClientProgram, 'name'>>
}

const PROGRAMS_DIRECTORY = fileURLToPath(new URL('../../../../programs/schemas', import.meta.url))
const SR_MODULES = [
  GO_MODULES['franz-go']!,
  'github.com/twmb/franz-go/pkg/sr@v1.9.0',
  'github.com/hamba/avro/v2@v2.31.0',
  'github.com/bufbuild/protocompile@v0.14.1',
  'google.golang.org/protobuf@v1.36.12',
]

export const REGISTRY_CLIENTS: readonly RegistryClient[] = [
  {
    name: 'confluent-kafka 2.16.2',
    exactLongFormats: ['AVRO', 'PROTOBUF'],
    supportsIdHeader: true,
    supportsMessageIndexes: true,
    prepare: async () => {
      const directory = await installPythonPackage(
        'confluent-kafka[avro,json,protobuf]==2.16.2',
        'grpcio-tools==1.86.1',
      )
      const env = { PYTHONPATH: directory, PYTHONDONTWRITEBYTECODE: '1' }
      return { command: ['python3', join(PROGRAMS_DIRECTORY, 'confluent.py')], env }
    },
  },
  {
    name: '@confluentinc/schemaregistry 1.10.1',
    exactLongFormats: ['PROTOBUF'],
    supportsIdHeader: true,
    supportsMessageIndexes: true,
    prepare: () => prepareNodeProgram('confluent.mjs', ['@confluentinc/schemaregistry@1.10.1', '@bufbuild/buf@1.76.0']),
  },
  {
    name: '@kafkajs/confluent-schema-registry 4.1.0',
    exactLongFormats: ['PROTOBUF'],
    supportsIdHeader: false,
    supportsMessageIndexes: false,
    prepare: () => prepareNodeProgram('kafkajs.mjs', ['@kafkajs/confluent-schema-registry@4.1.0']),
  },
  {
    name: 'franz-go sr 1.9.0',
    exactLongFormats: ['AVRO', 'PROTOBUF'],
    supportsIdHeader: true,
    supportsMessageIndexes: true,
    prepare: async () => ({ command: [await buildGoProgram(join(PROGRAMS_DIRECTORY, 'go'), SR_MODULES)] }),
  },
]

async function prepareNodeProgram(program: string, packages: readonly string[]) {
  const env = { NODE_PATH: await installNodePackages(packages), KAFKAJS_NO_PARTITIONER_WARNING: '1' }
  return { command: [process.execPath, join(PROGRAMS_DIRECTORY, program)], env }
}
