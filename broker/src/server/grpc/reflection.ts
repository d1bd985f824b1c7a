/**
 * gRPC server reflection, so that tools such as grpcurl need no .proto files.
 *
 * `@grpc/reflection` has its own protobuf parser and keeps all descriptors, which takes 5 MB. So it is loaded only on
 * the first reflection call. That call's messages are not read until loading is complete.
 */
import { dirname, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type MethodDefinition, type ServerDuplexStream, status } from '@grpc/grpc-js'
import { invariant, isStratalogError } from '@stratalog/proto'
import { loadModule } from '../../runtime/load-module.ts'
import { statusOf } from './call-status.ts'
import type { GrpcServer } from './grpc-server.ts'

const SCHEMA_FILES: readonly string[] = [
  'stratalog/v1/produce.proto',
  'stratalog/v1/fetch.proto',
  'stratalog/v1/metadata.proto',
  'stratalog/v1/admin.proto',
  'stratalog/v1/groups.proto',
  'stratalog/v1/queues.proto',
  'stratalog/v1/queue_admin.proto',
  'stratalog/v1/transactions.proto',
  'stratalog/v1/backup.proto',
  'stratalog/v1/schemas.proto',
  'stratalog/v1/tables.proto',
  'stratalog/v1/keys.proto',
  'grpc/health/v1/health.proto',
]

const METHOD_PATHS: readonly string[] = ['v1', 'v1alpha'].map(
  (version) => `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`,
)

type Call = ServerDuplexStream<unknown, unknown>

interface Method {
  readonly definition: MethodDefinition<unknown, unknown>
  readonly handle: (call: Call) => void
}

/**
 * Adds the reflection services (v1 and v1alpha).
 * @param onFailure called if a required package is missing.
 */
export function addReflection(server: GrpcServer, onFailure: (error: unknown) => void): void {
  let loading: Promise<ReadonlyMap<string, Method>> | null = null
  let methods: ReadonlyMap<string, Method> | null = null
  const loadedMethod = (path: string): Method => {
    const found = methods?.get(path)
    invariant(found !== undefined, () => `${path} was read before it was loaded`)
    return found
  }
  const handle = async (path: string, call: Call): Promise<void> => {
    try {
      await server.identify(path, call)
      loading ??= loadMethods().catch((error: unknown) => {
        loading = null
        throw error
      })
      methods = await loading
      loadedMethod(path).handle(call)
    } catch (error) {
      if (isStratalogError(error)) {
        call.emit('error', statusOf(error))
        return
      }
      onFailure(error)
      call.emit('error', { code: status.UNIMPLEMENTED, details: 'reflection is not available' })
    }
  }
  for (const path of METHOD_PATHS) {
    server.server.register<unknown, unknown>(
      path,
      (call: Call) => void handle(path, call),
      (response) => loadedMethod(path).definition.responseSerialize(response),
      (request) => loadedMethod(path).definition.requestDeserialize(request),
      'bidi',
    )
  }
}

async function loadMethods(): Promise<ReadonlyMap<string, Method>> {
  const [{ ReflectionService }, { load }] = await Promise.all([
    loadModule(() => import('@grpc/reflection')),
    loadModule(() => import('@grpc/proto-loader')),
  ])
  const schemaDirectory = resolve(
    dirname(fileURLToPath(import.meta.resolve('@stratalog/proto/schema/google/rpc/status.proto'))),
    '../..',
  )
  const services = await load([...SCHEMA_FILES], { includeDirs: [schemaDirectory] })
  const methods = new Map<string, Method>()
  new ReflectionService(services).addToServer({
    addService(service, implementation) {
      for (const [name, definition] of Object.entries(service)) {
        methods.set(definition.path, { definition, handle: implementation[name] as Method['handle'] })
      }
    },
  })
  return methods
}
