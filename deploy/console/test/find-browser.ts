/** Finds an installed browser; the tests do not download one. */
import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'
import { missingTool } from '@stratalog/test-support'

const EXECUTABLE_NAMES = ['chromium', 'chromium-browser', 'google-chrome-stable', 'google-chrome', 'chrome']
const BROWSER_ENV_VAR = 'STRATALOG_TEST_BROWSER'

/** The reason for skipping a test when no browser is installed. */
export const NO_BROWSER = missingTool(`chromium (on PATH, or named by ${BROWSER_ENV_VAR})`)

/** Path of a Chromium; null if there is none. */
export function findBrowser(): string | null {
  const paths = (process.env['PATH'] ?? '')
    .split(delimiter)
    .flatMap((directory) => EXECUTABLE_NAMES.map((name) => join(directory, name)))
  return [process.env[BROWSER_ENV_VAR] ?? '', ...paths].find(isExecutable) ?? null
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
