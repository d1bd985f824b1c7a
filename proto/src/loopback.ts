/** Recognizes hosts that are reachable only from the local machine. */

/** Whether the host is `localhost` or a loopback IP address. A DNS name that begins with `127.` does not count. */
export function isLoopbackHost(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^(::ffff:)?127\.[\d.]+$/.test(host)
}
