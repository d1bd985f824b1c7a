/** Buttons and inputs. Each passes its other attributes to the HTML element. */
import type { ButtonHTMLAttributes, ComponentChildren, InputHTMLAttributes } from 'preact'

type ButtonProps = ButtonHTMLAttributes<HTMLButtonElement> & { readonly text: ComponentChildren }

interface TextInputProps extends Omit<InputHTMLAttributes<HTMLInputElement>, 'onInput'> {
  /** The ID of a `datalist` with suggestions. */
  readonly list?: string
  readonly onInput: (text: string) => void
}

export interface ChoiceProps<Value extends string> {
  readonly value: Value
  readonly choices: readonly (Value | readonly [value: Value, name: string])[]
  readonly onChoose: (value: Value) => void
}

type SelectProps<Value extends string> = ChoiceProps<Value> & Partial<Record<'id' | 'aria-label', string>>

/** A button that does not submit its form. */
export function Button({ text, ...attributes }: ButtonProps) {
  return (
    <button type="button" {...attributes}>
      {text}
    </button>
  )
}

/** A button that looks like a link. */
export function QuietButton(props: ButtonProps) {
  return <Button class="quiet" {...props} />
}

/** A button in a list. Screen readers also get the name of its item. */
export function ItemButton({ text, item, onClick }: ButtonProps & { readonly text: string; readonly item: string }) {
  return <QuietButton text={text} aria-label={`${text.replace('…', '')} ${item}`} onClick={onClick} />
}

/** An input for names and commands, so it has no spelling check and no suggestions. */
export function TextInput(props: TextInputProps) {
  return <Input spellcheck={false} autocomplete="off" {...props} />
}

/** The input that the shortcut `/` focuses. */
export function SearchInput(props: TextInputProps) {
  return <TextInput id="filter" type="search" {...props} />
}

/** An input within a sentence. */
export function ShortInput(props: TextInputProps) {
  return <Input class="short" {...props} />
}

function Input({ onInput, ...attributes }: TextInputProps) {
  return <input type="text" {...(attributes as object)} onInput={(event) => onInput(event.currentTarget.value)} />
}

/** A choice without a name is named by its value. */
export function namedChoices<Value extends string>(choices: ChoiceProps<Value>['choices']) {
  return choices.map((choice) => (typeof choice === 'string' ? ([choice, choice] as const) : choice))
}

export function Select<Value extends string>({ choices, onChoose, ...attributes }: SelectProps<Value>) {
  return (
    <select {...attributes} onChange={(event) => onChoose(event.currentTarget.value as Value)}>
      {namedChoices(choices).map(([value, name]) => (
        <option key={value} value={value}>
          {name}
        </option>
      ))}
    </select>
  )
}

interface PagerProps<Start> {
  readonly labels: readonly [back: string, forward: string]
  /** Where each visited page after the first starts. The last one is shown. */
  readonly starts: readonly Start[]
  /** Where the next page starts; `null` on the last page. */
  readonly next: Start | null
  readonly onChange: (starts: readonly Start[]) => void
}

export function Pager<Start>({ labels, starts, next, onChange }: PagerProps<Start>) {
  if (starts.length === 0 && next === null) return null
  return (
    <div class="actions">
      <Button text={labels[0]} disabled={starts.length === 0} onClick={() => onChange(starts.slice(0, -1))} />
      <Button text={labels[1]} disabled={next === null} onClick={() => onChange([...starts, next!])} />
    </div>
  )
}

export function Checkbox({
  label,
  isChecked,
  onChange,
}: {
  readonly label: string
  readonly isChecked: boolean
  readonly onChange: (isChecked: boolean) => void
}) {
  return (
    <label class="option">
      <input type="checkbox" checked={isChecked} onChange={(event) => onChange(event.currentTarget.checked)} /> {label}
    </label>
  )
}
