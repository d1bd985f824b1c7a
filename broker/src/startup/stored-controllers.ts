/** Reads which brokers are the controllers from the files of a data directory, which may be in use. */

import { join } from 'node:path'
import { rebuildImage } from '../metadata/image-rebuild.ts'
import { brokerIdsOf } from '../metadata/metadata-image.ts'
import { METADATA_PARTITION, METADATA_TOPIC } from '../metadata/metadata-topic.ts'
import { partitionDirectory } from '../partition/replica-directory.ts'
import { NodeFileSystem } from '../storage/node-file-system.ts'

/** Returns no ids if the metadata log cannot be read. The broker reports why when it opens the directory. */
export async function storedControllerIds(dataDirectory: string): Promise<number[]> {
  const directory = partitionDirectory(join(dataDirectory, 'metadata'), METADATA_TOPIC, METADATA_PARTITION)
  const rebuilt = await rebuildImage(new NodeFileSystem(), directory, { brokerId: -1, committedEnd: null }).catch(
    () => null,
  )
  return brokerIdsOf(rebuilt?.latestImage.controllers)
}
