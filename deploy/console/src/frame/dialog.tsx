/** The modal dialog. Only one can be open. It traps the focus, and on closing returns the focus to its opener. */
import { type Signal, signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { Button } from '../parts/controls.tsx'
import { route } from './router.ts'

interface OpenDialog {
  readonly title: string
  readonly content: () => ComponentChildren
  readonly className: string
}

const currentDialog = signal<OpenDialog | null>(null)

/** True while a change is in flight. The user cannot close the dialog then, because it will show the outcome. */
export const isSubmitting: Signal<boolean> = signal(false)

export function openDialog(title: string, content: () => ComponentChildren, className = ''): void {
  currentDialog.value = { title, content, className }
}

export function closeDialog(): void {
  currentDialog.value = null
}

export function isDialogOpen(): boolean {
  return currentDialog.peek() !== null
}

export function DialogHost() {
  const dialog = currentDialog.value
  return dialog === null ? null : <Dialog key={dialog.title} {...dialog} />
}

/** The submit and cancel buttons of a dialog's form. */
export function FormButtons({
  submit,
  className = 'main',
  isDisabled = false,
}: {
  readonly submit: string
  readonly className?: 'main' | 'danger'
  readonly isDisabled?: boolean
}) {
  return (
    <div class="actions">
      <button type="submit" class={className} disabled={isDisabled}>
        {submit}
      </button>
      <Button text="Cancel" disabled={isSubmitting.value} onClick={closeDialog} />
    </div>
  )
}

function Dialog({ title, content: Content, className }: OpenDialog) {
  const dialogRef = useRef<HTMLDialogElement>(null)
  const { path } = route.value
  const pathWhenOpened = useRef(path)
  useEffect(() => {
    const element = dialogRef.current!
    const opener = document.activeElement
    element.showModal()
    return () => {
      element.close()
      if (opener instanceof HTMLElement && opener.isConnected) opener.focus()
    }
  }, [])
  useEffect(() => {
    if (pathWhenOpened.current !== path && !isSubmitting.peek()) closeDialog()
  }, [path])
  // A click on the backdrop closes a dialog only if it has no input to lose.
  const onPointerDown = ({ target }: PointerEvent): void => {
    if (target === dialogRef.current && dialogRef.current?.querySelector('form') === null) closeDialog()
  }
  return (
    <dialog
      ref={dialogRef}
      class={className}
      aria-labelledby="dialog-title"
      onClose={() => (isSubmitting.peek() ? dialogRef.current?.showModal() : closeDialog())}
      onPointerDown={onPointerDown}
    >
      <h2 id="dialog-title">{title}</h2>
      <Content />
    </dialog>
  )
}
