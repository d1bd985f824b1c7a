/** Skip reasons that the test runner distinguishes. */

const MISSING_TOOL = 'missing tool: '

/**
 * The skip reason of a test that needs a program or package that is not installed. `TEST_STRICT=1` turns it into a failure, so
 * `.ci/install-tools` must install the tool. What a machine cannot do, such as mounting a disk, is skipped with a plain reason.
 */
export function missingTool(name: string): string {
  return MISSING_TOOL + name
}

export function isMissingTool(reason: string): boolean {
  return reason.startsWith(MISSING_TOOL)
}
