/**
 * Updates the addresses in an existing `broker.toml` to match the certificates, and preserves the operator's other
 * edits.
 */
import type { BrokerHost } from './broker-host.ts'

export interface AddressChange {
  /** The generated values of the broker's address settings, by setting name, before and after the change. */
  readonly before: Readonly<Record<string, string>>
  readonly after: Readonly<Record<string, string>>
  /** The host names in the broker's certificate. */
  readonly names: BrokerHost['names']
}

export interface UpdatedSettings {
  readonly text: string
  /** Settings that were not updated because they were edited by hand. Each is `name = "generated value"`. */
  readonly skipped: readonly string[]
}

export function updateAddresses(original: string, { before, after, names }: AddressChange): UpdatedSettings {
  let text = original
  const skipped: string[] = []
  for (const [name, newValue] of Object.entries(after)) {
    const linePattern = new RegExp(`^([ \\t]*${name.replaceAll('.', '\\.')}[ \\t]*=[ \\t]*)"([^"\\n]*)"`, 'm')
    const current = linePattern.exec(text)?.[2]
    if (current === newValue) continue
    // An advertised host that the certificate does not name would fail TLS verification, so it is replaced even if it
    // was edited by hand.
    const isUnverifiable = current !== undefined && name.endsWith('advertised') && !names.includes(hostOf(current))
    if (current === before[name] || isUnverifiable)
      text = text.replace(linePattern, (_, start) => `${start}"${newValue}"`)
    else if (before[name] !== newValue) skipped.push(`${name} = "${newValue}"`)
  }
  return { text, skipped }
}

function hostOf(address: string): string {
  return address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
}
