/** Redacts the credentials of URLs in values that are shown or logged. */

const HIDDEN = '(hidden)'
/** Extends to the URL's last `@`, because a password that is not percent-encoded may contain any delimiter. */
const HTTP_USER = /(\bhttps?:\/\/)(?:(?!,\s*https?:\/\/|"[,}\]])\S)*@/gi
const OTHER_USER = /(:\/\/)[^/@\s"]*@/g
const SECRET_PARAMETER = /([?&][\w.-]*(?:password|secret|token|signature|api[_-]?key)[\w.-]*=)[^&\s"]+/gi

/** @param text any text, also JSON; it may contain several URLs. */
export function withoutUrlSecrets(text: string): string {
  if (!text.includes('://')) return text
  return text
    .replace(HTTP_USER, `$1${HIDDEN}@`)
    .replace(OTHER_USER, `$1${HIDDEN}@`)
    .replace(SECRET_PARAMETER, `$1${HIDDEN}`)
}
