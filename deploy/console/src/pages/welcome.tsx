/** The page for a cluster without topics, with the steps to create one and to write and read records. */
import { openCreateTopic } from '../actions/topic-actions.tsx'
import { mayDo } from '../api/session.ts'
import { counted } from '../format/numbers.ts'
import { PageHead } from '../parts/basics.tsx'
import { Button } from '../parts/controls.tsx'
import { CliCommand } from '../parts/shell.tsx'

export function Welcome({ brokerCount }: { readonly brokerCount: number }) {
  return (
    <>
      <PageHead title="Your cluster is running">
        <p class="sum">{counted(brokerCount, 'broker')}, no topics yet. Three steps to the first records:</p>
      </PageHead>
      <ol class="steps">
        <li>
          <h2>Create a topic</h2>
          <p>With three partitions, up to three consumers can share the work.</p>
          <CliCommand words={['topic', 'create', 'access', '--partitions', 3]} />
          {mayDo('create-topics') && <Button text="Create it here…" class="main" onClick={openCreateTopic} />}
        </li>
        <li>
          <h2>Write records</h2>
          <p>Each line becomes a record. It is acknowledged when a majority of its replicas have it on disk.</p>
          <CliCommand input="hello" words={['produce', 'access']} />
        </li>
        <li>
          <h2>Read them</h2>
          <p>Or watch them here: this page changes as soon as there is a topic.</p>
          <CliCommand words={['consume', 'access', '--follow']} />
        </li>
      </ol>
    </>
  )
}
