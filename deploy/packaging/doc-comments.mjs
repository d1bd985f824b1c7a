/** Removes doc comments from bundled code. The package's declarations have those that its users need. */
import { transform } from 'esbuild'

/** The doc comment of a member. esbuild removes most others, but these only if it also joins all lines. */
const DOC_COMMENT = /^ +\/\*\*\s(?:(?!\*\/)[\s\S])*\*\/\n/gm

export async function withoutDocComments(code) {
  const stripped = code.replace(DOC_COMMENT, '')
  const [before, after] = await Promise.all([code, stripped].map((each) => transform(each, { minifyWhitespace: true })))
  if (before.code !== after.code) throw new Error('a string or a license notice was mistaken for a doc comment')
  return stripped
}
