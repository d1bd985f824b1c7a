/** Shows the state of replica balancing, with buttons to start, pause and resume it. */
import type { Balance } from '@stratalog/proto/http-api'
import { openBalanceDialog } from '../actions/balance-actions.tsx'
import { applyAtOnce } from '../actions/change-failure.tsx'
import { callApi } from '../api/client.ts'
import { mayAlterCluster } from '../api/session.ts'
import { useSource } from '../api/source.ts'
import { counted } from '../format/numbers.ts'
import { SectionHead } from '../parts/basics.tsx'
import { Section, toSentence } from '../parts/section.tsx'

const STATE_TEXTS: Readonly<Record<Balance['state'], string>> = {
  idle: 'Nothing is moved until a broker joins or leaves.',
  balancing: 'Replicas are being moved at a throttled rate.',
  waiting: 'Balancing is blocked.',
  paused: 'Paused: no new moves start.',
}

export function BalanceSection() {
  const source = useSource('balance', () => callApi('describeBalance', {}))
  return (
    <>
      <SectionHead title="Balance" />
      <Section source={source} rows={1}>
        {({ state, obstacle, movingCount }) => (
          <>
            <p class="sum">
              {STATE_TEXTS[state]} {obstacle !== null && toSentence(obstacle)}{' '}
              {movingCount > 0 && `${counted(movingCount, 'partition is', 'partitions are')} being moved.`}
            </p>
            {mayAlterCluster() && <Buttons isPaused={state === 'paused'} isIdle={state === 'idle'} />}
          </>
        )}
      </Section>
    </>
  )
}

function Buttons({ isPaused, isIdle }: { readonly isPaused: boolean; readonly isIdle: boolean }) {
  return (
    <p class="buttons">
      {isIdle && (
        <button type="button" onClick={openBalanceDialog}>
          Balance now…
        </button>
      )}
      {isPaused ? (
        <button type="button" onClick={() => applyAtOnce('Resume balancing', callApi('resumeBalancing', {}))}>
          Resume
        </button>
      ) : (
        <button type="button" onClick={() => applyAtOnce('Pause balancing', callApi('pauseBalancing', {}))}>
          Pause
        </button>
      )}
    </p>
  )
}
