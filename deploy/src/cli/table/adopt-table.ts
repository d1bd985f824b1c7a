/** `stratalog table adopt`. */
import { type AdoptionPoint, adoptTable } from '@stratalog/consumer/tables'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { printDone } from '../output/printer.ts'

const POINT_TEXTS: Readonly<Record<AdoptionPoint, string>> = {
  start: 'from its first record',
  checkpoint: "from the table's offsets",
  end: 'from its next record',
}

export async function adopt(topic: string, options: ClusterOptions & { readonly from: AdoptionPoint }): Promise<void> {
  const { from, output } = options
  const { url, previous, checkpoint } = await withClient(options, (client) => adoptTable(client, topic, from))
  const data = { topic, topicId: checkpoint.topicId, location: url, from, previous }
  printDone(`the table at ${url} now continues with topic ${topic}, ${POINT_TEXTS[from]}`, data, output)
}
