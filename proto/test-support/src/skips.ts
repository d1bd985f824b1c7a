/** Skip reasons that the test runner distinguishes. */

const MISSING_TOOL = 'missing tool: '

/**
 * The skip reason of a test that needs a program or package that is not installed. `TEST_STRICT=1` turns this skip into
 * a failure, so `.ci/install-tools` must install the tool. If a test needs a capability that the machine lacks, such as
 * mounting a disk, skip it with a plain string instead.
 */
export function missingTool(name: string): string {
  return MISSING_TOOL + name
}

export function isMissingTool(reason: string): boolean {
  return reason.startsWith(MISSING_TOOL)
}
