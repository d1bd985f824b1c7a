/**
 * The body of every dialog that changes something: inputs, a live preview (the broker's dry run), the equivalent CLI
 * command, and a submit button. Irreversible changes require typing a name. The dialog closes when the broker has
 * confirmed.
 */
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { ApiResponseError } from '../api/client.ts'
import { refreshAll } from '../api/source.ts'
import type { CommandWords } from '../format/command-line.ts'
import { counted } from '../format/numbers.ts'
import { closeDialog, FormButtons, isSubmitting, openDialog } from '../frame/dialog.tsx'
import { StatusMessage, type Tone } from '../parts/basics.tsx'
import { Select, TextInput } from '../parts/controls.tsx'
import { ErrorMessage } from '../parts/section.tsx'
import { CliCommand } from '../parts/shell.tsx'
import { Table, type TableProps } from '../parts/table.tsx'
import { type ChangeError, ChangeFailure, toChangeError } from './change-failure.tsx'

export interface Preview {
  readonly text: ComponentChildren
  readonly tone?: Tone | null
  readonly details?: ComponentChildren
  /** Disables the submit button, because nothing would change or the change is not possible now. */
  readonly isSubmitDisabled?: boolean
  /** The text that the user must type to confirm an irreversible change. */
  readonly confirm?: string | null
}

/** The preview of every change that loses records, redundancy or access, or that may. The user must type `name`. */
export function lossPreview(text: ComponentChildren, name: string): Preview {
  return { text, tone: 'bad', confirm: name }
}

export function unknownSubjectsPreview(topic: string): Preview {
  return lossPreview('It is not known whether the topic has schemas, so the text is stored as typed.', topic)
}

/** The preview of a form that is incomplete, or that would change nothing. */
export function idlePreview(text: string): Preview {
  return { text, isSubmitDisabled: true }
}

/** The first rows of what would change, and the number of the others. */
export function previewTable<Item>(table: TableProps<Item>, count: number, singular: string, plural?: string) {
  return [
    <Table {...table} items={table.items.slice(0, SHOWN_ROWS_MAX)} />,
    count > SHOWN_ROWS_MAX && <p class="dim">and {counted(count - SHOWN_ROWS_MAX, singular, plural)}</p>,
  ]
}

export function invalidInputPreview(text: string): Preview {
  return { text, tone: 'warn', isSubmitDisabled: true }
}

export interface ActionProps {
  /** A key derived from the inputs; the preview is recomputed when it changes. Default: derived from `cliArgs`. */
  readonly previewKey?: string
  /** Computes the preview. If it throws a broker error, the dialog shows that error and disables the submit button. */
  readonly preview: () => Promise<Preview>
  /** The arguments of the equivalent CLI command; `false` entries are omitted. */
  readonly cliArgs: CommandWords
  /** A line to pipe into the CLI command. */
  readonly cliInput?: string
  /** The label of the submit button. */
  readonly submitLabel: string
  /** Applies the change when the form is submitted. */
  readonly onSubmit: () => Promise<unknown>
  /** The `Field`s of the form. */
  readonly fields?: ComponentChildren
  /** Checkboxes or radio buttons, which follow the fields. */
  readonly options?: ComponentChildren
}

interface Confirmation extends Pick<ActionProps, 'cliArgs' | 'submitLabel' | 'onSubmit'> {
  readonly preview: Preview | ActionProps['preview']
}

const SHOWN_ROWS_MAX = 6
const DEBOUNCE_MS = 250
/** Preview retry interval: a rejected change may become possible, for example when a group's members have left. */
const PREVIEW_RETRY_MS = 3000

export function Action(props: ActionProps) {
  const { preview, cliArgs, cliInput, submitLabel, onSubmit: applyChange, fields, options } = props
  const previewKey = props.previewKey ?? JSON.stringify(cliArgs)
  const [{ key: previewedKey, outcome }, setPreview] = usePreview(previewKey, preview)
  const [typedConfirmation, setTyped] = useState('')
  const [failure, setFailure] = useState<ChangeError | null>(null)
  const currentPreview = outcome instanceof ApiResponseError ? null : outcome
  const confirm = currentPreview?.confirm ?? null
  // The preview of earlier inputs neither validates the current ones nor shows whether they need a confirmation.
  const isValid = previewedKey === previewKey && currentPreview !== null && !currentPreview.isSubmitDisabled
  const isReady = isValid && (confirm === null || typedConfirmation === confirm)
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    if (!isReady || isSubmitting.value) return
    isSubmitting.value = true
    setFailure(null)
    try {
      // The cluster may have changed since the preview, so that the change now needs a confirmation.
      const latest = await preview()
      if (latest.isSubmitDisabled || (latest.confirm ?? typedConfirmation) !== typedConfirmation)
        setPreview({ key: previewKey, outcome: latest })
      else await applyChange().then(closeDialog)
    } catch (error) {
      setFailure(toChangeError(error))
    } finally {
      isSubmitting.value = false
    }
    await refreshAll()
  }
  return (
    <form onSubmit={submit}>
      {fields && <div class="form">{fields}</div>}
      {options}
      <div role="status">
        {outcome instanceof ApiResponseError && <ErrorMessage error={outcome.error} />}
        {currentPreview !== null && <StatusMessage tone={currentPreview.tone}>{currentPreview.text}</StatusMessage>}
        {currentPreview?.details}
      </div>
      <CliCommand words={cliArgs} input={cliInput} />
      {confirm !== null && !currentPreview?.isSubmitDisabled && (
        <p>
          <label for="confirm">
            Type <code>{confirm}</code> to confirm
          </label>
          <TextInput id="confirm" value={typedConfirmation} onInput={setTyped} />
        </p>
      )}
      {failure !== null && <ChangeFailure error={failure} />}
      <FormButtons
        submit={submitLabel}
        className={confirm === null ? 'main' : 'danger'}
        isDisabled={!isReady || isSubmitting.value}
      />
    </form>
  )
}

/** Opens a dialog with a form. `useForm` runs at each render, so it may call hooks. */
export function openAction(title: string, useForm: () => ActionProps): void {
  openDialog(title, () => <Action {...useForm()} />)
}

/** Opens a confirmation dialog that has no form fields. */
export function openConfirmation(title: string, { preview, ...props }: Confirmation): void {
  const load = typeof preview === 'function' ? preview : async () => preview
  openAction(title, () => ({ ...props, preview: load }))
}

interface PreviewResult {
  /** The `previewKey` of the inputs that were previewed. */
  readonly key: string | null
  readonly outcome: Preview | ApiResponseError | null
}

/** Returns the preview of the latest inputs, keeping the previous one until the new one arrives. */
function usePreview(
  previewKey: string,
  preview: () => Promise<Preview>,
): [PreviewResult, (result: PreviewResult) => void] {
  const [result, setResult] = useState<PreviewResult>({ key: null, outcome: null })
  const isFirst = useRef(true)
  useEffect(() => {
    let isCancelled = false
    let timer: ReturnType<typeof setTimeout>
    const refreshPreview = async (): Promise<void> => {
      const next = await preview().catch((error: unknown) => (error instanceof ApiResponseError ? error : null))
      if (isCancelled) return
      if (next !== null) setResult({ key: previewKey, outcome: next })
      if (next === null || next instanceof ApiResponseError) timer = setTimeout(refreshPreview, PREVIEW_RETRY_MS)
    }
    timer = setTimeout(refreshPreview, isFirst.current ? 0 : DEBOUNCE_MS)
    isFirst.current = false
    return () => {
      isCancelled = true
      clearTimeout(timer)
    }
  }, [previewKey])
  return [result, setResult]
}

interface FieldOptions {
  readonly hint?: ComponentChildren
  readonly type?: 'text' | 'number' | 'password' | 'multiline'
  /** The height of a multiline input. */
  readonly rows?: number
  /** The options of a select input. */
  readonly options?: readonly string[] | undefined
}

interface FieldProps<Value> extends FieldOptions {
  readonly label: string
  readonly value: Value
  readonly onInput: (value: Value) => void
}

/** A {@link Field} that holds its own value. */
export function useField<Value extends string = string>(
  label: string,
  initial: NoInfer<Value | (() => Value)>,
  options?: FieldOptions,
) {
  const [value, setValue] = useState<Value>(initial)
  return [value, <Field label={label} value={value} onInput={setValue} {...options} />, setValue] as const
}

/** Label and input of a form, with a hint below. */
export function Field<Value extends string = string>(props: FieldProps<Value>) {
  const { label, value, onInput, hint, type = 'text', rows = 3, options } = props
  const onText = (text: string): void => onInput(text as Value)
  const id = `field-${label.toLowerCase().replace(/\W+/g, '-')}`
  return (
    <>
      <label for={id}>{label}</label>
      {type === 'multiline' ? (
        <textarea
          id={id}
          rows={rows}
          value={value}
          spellcheck={false}
          onInput={(event) => onText(event.currentTarget.value)}
        />
      ) : options === undefined ? (
        <TextInput
          id={id}
          type={type}
          value={value}
          autocomplete={type === 'password' ? 'new-password' : 'off'}
          onInput={onText}
        />
      ) : (
        <Select id={id} choices={options} value={value} onChoose={onText} />
      )}
      {hint && <span class="dim">{hint}</span>}
    </>
  )
}
