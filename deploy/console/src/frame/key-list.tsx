/** The dialog that lists the keyboard shortcuts and can disable the single-letter ones. */
import { Pairs } from '../parts/basics.tsx'
import { Button, Checkbox } from '../parts/controls.tsx'
import { closeDialog, openDialog } from './dialog.tsx'
import { singleKeyShortcuts } from './preferences.ts'

const SHORTCUTS: readonly (readonly [keys: string, action: string])[] = [
  ['Ctrl K', 'go to a topic, group, queue, broker or record'],
  ['/', 'filter the list'],
  ['g, then o t g q i s b x a', 'overview, topics, groups, queues, tables, schemas, brokers, transactions, access'],
  ['j, k', 'next and previous row'],
  ['Enter', 'open'],
  ['u', 'up to the list'],
  ['l', 'live records on or off'],
  ['Esc', 'close, leave the filter'],
  ['?', 'this list'],
]

export function openShortcutList(): void {
  openDialog('Keyboard shortcuts', ShortcutList)
}

function ShortcutList() {
  return (
    <>
      <Pairs pairs={SHORTCUTS.map(([keys, action]) => [<kbd>{keys}</kbd>, action])} />
      <p>
        <Checkbox label="Single-key shortcuts" isChecked={singleKeyShortcuts.value === 'on'} onChange={setSingleKeys} />
      </p>
      <div class="actions">
        <Button text="Close" onClick={closeDialog} />
      </div>
    </>
  )
}

function setSingleKeys(isOn: boolean): void {
  singleKeyShortcuts.value = isOn ? 'on' : 'off'
}
