/**
 * Shows a page of text that is updated repeatedly. On a terminal, the page is cropped and redrawn in place. Otherwise
 * the pages are printed one after another, separated by an empty line.
 */
import { escapeControls } from '@stratalog/proto/terminal-text'

const CLEAR_SCREEN = '\u001b[2J'
const HOME = '\u001b[H'
const CLEAR_TO_LINE_END = '\u001b[K'
const CLEAR_TO_SCREEN_END = '\u001b[J'
const HIDE_CURSOR = '\u001b[?25l'
const SHOW_CURSOR = '\u001b[?25h'

export interface Screen {
  readonly isTTY?: boolean | undefined
  readonly rows?: number | undefined
  readonly columns?: number | undefined
  write(text: string): unknown
}

/** Dispose of it to show the cursor again. */
export class LiveScreen implements Disposable {
  readonly #screen: Screen
  #isFirstDraw = true

  constructor(screen: Screen) {
    this.#screen = screen
  }

  /** @param text lines that each end with a newline. */
  draw(text: string): void {
    const page = escapeControls(text)
    const screen = this.#screen
    if (screen.isTTY === true) {
      const begin = this.#isFirstDraw ? `${HIDE_CURSOR}${CLEAR_SCREEN}` : ''
      const lines = cropToScreen(page, screen).map((line) => `${line}${CLEAR_TO_LINE_END}\n`)
      screen.write(`${begin}${HOME}${lines.join('')}${CLEAR_TO_SCREEN_END}`)
    } else {
      screen.write(this.#isFirstDraw ? page : `\n${page}`)
    }
    this.#isFirstDraw = false
  }

  [Symbol.dispose](): void {
    if (this.#screen.isTTY === true && !this.#isFirstDraw) this.#screen.write(SHOW_CURSOR)
  }
}

/** Cuts the page to the terminal; the last row stays free for the cursor. */
function cropToScreen(page: string, { rows, columns }: Screen): string[] {
  const lines = page.trimEnd().split('\n')
  const cut = columns === undefined ? lines : lines.map((line) => line.slice(0, columns))
  if (rows === undefined || cut.length < rows) return cut
  const rowsMax = Math.max(1, rows - 2)
  return [...cut.slice(0, rowsMax), `... ${cut.length - rowsMax} more lines`.slice(0, columns)]
}
