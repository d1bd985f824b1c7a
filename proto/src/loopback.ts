/** Recognizes hosts that are reachable only from the local machine. */

/** A DNS name that merely begins with `127.` is not a loopback address. */
export function isLoopbackHost(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\.[\d.]+$/.test(host)
}
