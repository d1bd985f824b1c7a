/** Finds an installed browser; the tests do not download one. */
import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'
import { missingTool } from '@stratalog/test-support'

const NAMES = ['chromium', 'chromium-browser', 'google-chrome-stable', 'google-chrome', 'chrome']
const VARIABLE = 'STRATALOG_TEST_BROWSER'

export const NO_BROWSER = missingTool(`chromium (on PATH, or named by ${VARIABLE})`)

/** Path of a Chromium; null if there is none. */
export function findBrowser(): string | null {
  const paths = (process.env['PATH'] ?? '')
    .split(delimiter)
    .flatMap((folder) => NAMES.map((name) => join(folder, name)))
  return [process.env[VARIABLE] ?? '', ...paths].find(isExecutable) ?? null
}

function isExecutable(path: string): boolean {
  if (path === '') return false
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}
