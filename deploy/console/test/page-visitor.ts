/**
 * Checks pages in a real browser, in both themes and at two widths: no console errors, no cross-origin requests, no
 * horizontal overflow, and no axe-core violations. Saves screenshots for manual review.
 */
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import axe, { type AxeResults } from 'axe-core'
import { type Browser, chromium, type Page } from 'playwright-core'

/** The directory for screenshots. It is in the build output, so they are not committed. */
export const SCREENSHOT_DIRECTORY: string = join(import.meta.dirname, '..', 'dist', 'screenshots')

const VARIANTS = [
  { theme: 'light', width: 1360, height: 900 },
  { theme: 'dark', width: 1360, height: 900 },
  { theme: 'light', width: 390, height: 844 },
  { theme: 'dark', width: 390, height: 844 },
] as const
const FLAGS = [
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
]
/** Generous, because other tests run concurrently. */
const TIMEOUT_MS = 60_000

export function launchBrowser(executablePath: string, flags: readonly string[] = []): Promise<Browser> {
  const isRoot = process.getuid?.() === 0
  return chromium.launch({ executablePath, args: [...FLAGS, ...flags, ...(isRoot ? ['--no-sandbox'] : [])] })
}

export class PageVisitor implements AsyncDisposable {
  readonly page: Page
  readonly #browser: Browser
  readonly #origin: string
  readonly #pageErrors: string[] = []

  private constructor(browser: Browser, page: Page, origin: string) {
    this.#browser = browser
    this.page = page
    this.#origin = origin
    page.setDefaultTimeout(TIMEOUT_MS)
    page.on('pageerror', (error) => this.#pageErrors.push(error.stack ?? error.message))
    page.on('console', (message) => {
      if (message.type() === 'error' || message.type() === 'warning')
        this.#pageErrors.push(`${message.text()} ${message.location().url}`)
    })
    page.on('request', (request) => {
      if (!request.url().startsWith(`${origin}/`)) this.#pageErrors.push(`asks ${request.url()}`)
    })
  }

  static async start(executablePath: string, origin: string): Promise<PageVisitor> {
    const browser = await launchBrowser(executablePath)
    return new PageVisitor(browser, await (await browser.newContext()).newPage(), origin)
  }

  /** Opens a page and waits until it shows a text and no section is loading. */
  async open(path: string, text: string | RegExp): Promise<void> {
    await this.page.setViewportSize(VARIANTS[0])
    await this.page.goto(this.#origin + path)
    await this.waitFor(text)
  }

  async waitFor(text: string | RegExp): Promise<void> {
    await this.page.getByText(text).first().waitFor()
    await this.page.waitForFunction(() => document.querySelector('[aria-busy]') === null)
  }

  /** Waits until an input has the focus, because keys pressed earlier would trigger the page's shortcuts. */
  async waitForInputFocus(): Promise<void> {
    await this.page.waitForFunction(() => document.activeElement?.tagName === 'INPUT')
  }

  /**
   * Checks the current page.
   * @param ignoredErrors console errors to ignore.
   */
  async check(name: string, ignoredErrors?: RegExp): Promise<void> {
    const { page } = this
    mkdirSync(SCREENSHOT_DIRECTORY, { recursive: true })
    await page.evaluate(axe.source)
    for (const { theme, width, height } of VARIANTS) {
      await page.setViewportSize({ width, height })
      await page.emulateMedia({ colorScheme: theme, reducedMotion: 'reduce' })
      const where = `${name}, ${theme}, ${width} px`
      // Wait for the next frame, in which plots adapt to the new width.
      await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))))
      await page.screenshot({ path: join(SCREENSHOT_DIRECTORY, `${name}-${theme}-${width}.png`) })
      const overflowPx = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth)
      assert.ok(overflowPx <= 0, `${where}: ${overflowPx} px wider than the page`)
      assert.deepEqual(await this.#violations(), [], where)
    }
    this.assertNoFaults(name, ignoredErrors)
  }

  assertNoFaults(name: string, ignoredErrors?: RegExp): void {
    const faults = this.#pageErrors.splice(0)
    assert.deepEqual(
      ignoredErrors === undefined ? faults : faults.filter((fault) => !ignoredErrors.test(fault)),
      [],
      name,
    )
  }

  async #violations(): Promise<string[]> {
    const { violations } = (await this.page.evaluate(
      "axe.run(document, { resultTypes: ['violations'] })",
    )) as AxeResults
    return violations.flatMap(({ id, nodes }) =>
      nodes.map(({ html, failureSummary }) => `${id}: ${html}\n${failureSummary}`),
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#browser.close()
  }
}
