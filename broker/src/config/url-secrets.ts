/** Redacts the credentials of URLs in values that are shown or logged. */

const HIDDEN = '(hidden)'
/** Extends to the URL's last `@`, because a password that is not percent-encoded may contain any delimiter. */
const HTTP_USER = /(\bhttps?:\/\/)(?:(?!,\s*https?:\/\/|"[,}\]])\S)*@/gi
/** The path of a bucket or file may contain `@`, so it extends beyond a slash only after a colon. */
const OTHER_USER = /(:\/\/)(?:[^/@\s":]+:(?!\d+[/?,])[^\s"@]*|[^/@\s"]*)@/g
/** A URL that is a parameter of another. */
const ENCODED_USER = /(%3A%2F%2F)[^&\s"]*%40/gi
const SECRET_PARAMETER = /([?&][\w.-]*(?:password|secret|token|signature|api[_-]?key)[\w.-]*=)[^&\s"]+/gi

/** @param text any text, also JSON; it may contain several URLs. */
export function withoutUrlSecrets(text: string): string {
  if (!text.includes('://')) return text
  return text
    .replace(HTTP_USER, `$1${HIDDEN}@`)
    .replace(OTHER_USER, `$1${HIDDEN}@`)
    .replace(ENCODED_USER, `$1${HIDDEN}%40`)
    .replace(SECRET_PARAMETER, `$1${HIDDEN}`)
}

/** For an error about a setting, whose quoted value may be a URL without its scheme. */
export function withoutQuotedSecrets(message: string): string {
  return withoutUrlSecrets(message)
    .replace(/"[^\s"@/:[=]+:(?!\/\/|\d+[,@])[^\s"]*@/g, `"${HIDDEN}@`)
    .replace(SECRET_PARAMETER, `$1${HIDDEN}`)
}

/** A value may lack its scheme, or hold the credentials themselves instead of naming their source. */
export function withoutSettingSecrets(name: string, value: string): string {
  if (name.endsWith('.credentials') && !/^(env$|aws$|file:)/.test(value)) return HIDDEN
  const isUrl = /\.(url|endpoint|location)$/.test(name)
  return isUrl ? withoutQuotedSecrets(`"${value}`).slice(1) : withoutUrlSecrets(value)
}
