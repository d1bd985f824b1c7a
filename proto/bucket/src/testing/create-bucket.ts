/** Creates a bucket on an S3 server that a test has started. Stratalog itself never creates one. */
import { S3_TEST_ENV } from './s3-test-server.ts'

const TIMEOUT_MS = 10_000

/** Authenticates with {@link S3_TEST_ENV}. Succeeds if the bucket exists. */
export async function createBucket(endpoint: string, bucket: string): Promise<void> {
  const { CreateBucketCommand, S3Client } = await import('@aws-sdk/client-s3')
  const client = new S3Client({
    endpoint,
    forcePathStyle: true,
    region: 'us-east-1',
    credentials: {
      accessKeyId: S3_TEST_ENV['AWS_ACCESS_KEY_ID']!,
      secretAccessKey: S3_TEST_ENV['AWS_SECRET_ACCESS_KEY']!,
    },
    defaultsMode: 'standard',
    maxAttempts: 1,
  })
  try {
    await client.send(new CreateBucketCommand({ Bucket: bucket }), { abortSignal: AbortSignal.timeout(TIMEOUT_MS) })
  } catch (error) {
    if (!(error instanceof Error && error.name.startsWith('BucketAlready'))) throw error
  } finally {
    client.destroy()
  }
}
