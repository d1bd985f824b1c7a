/**
 * The console's root URL, which may be below a proxy's path prefix. Derived from this script's URL, `ROOT/assets/…`.
 */
export const ROOT: URL = new URL('../', import.meta.url)
