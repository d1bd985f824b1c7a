/**
 * Handles write errors on standard output.
 *
 * If the reader closes the pipe (`| head`), the command exits without an error. A full disk is an error. Servers keep
 * running in both cases.
 */
let closeHandler: () => void = () => process.exit()
let isServer = false

/**
 * Installs the error listeners on standard output and standard error. Called by the CLI's entry point.
 * @param fail reports the write error and exits.
 */
export function exitOnOutputError(fail: (error: NodeJS.ErrnoException) => void): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (isServer) return
    if (error.code === 'EPIPE') closeHandler()
    else fail(error)
  })
  // A failed write to stderr is ignored, because there is nowhere to report it.
  process.stderr.on('error', () => {})
}

/** Keeps the process running when its output is lost. Used by commands that run a server. */
export function ignoreOutputErrors(): void {
  isServer = true
}

/**
 * Calls `listener` instead of ending the process when the output is closed.
 * Disposing of the result undoes this.
 */
export function onOutputClosed(listener: () => void): Disposable {
  const previousHandler = closeHandler
  closeHandler = listener
  return { [Symbol.dispose]: () => (closeHandler = previousHandler) }
}
