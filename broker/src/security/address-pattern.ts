/** The host pattern of an ACL: `*`, one address, or a range such as `10.0.0.0/8`. */
import { BlockList, isIP } from 'node:net'
import { StratalogError } from '@stratalog/proto'

export const EVERY_ADDRESS = '*'

/**
 * A parsed host pattern. Addresses are compared as numbers: `::1` is `0:0:0:0:0:0:0:1`, and `::ffff:10.0.0.1` is
 * `10.0.0.1`.
 */
export class AddressPattern {
  /** The original text. */
  readonly text: string
  /** The matching addresses; null = every address. */
  readonly #range: BlockList | null

  private constructor(text: string, range: BlockList | null) {
    this.text = text
    this.#range = range
  }

  /** Errors: INVALID_REQUEST. */
  static parse(text: string): AddressPattern {
    if (text === EVERY_ADDRESS) return new AddressPattern(text, null)
    const [address = '', bits, ...rest] = text.split('/')
    const version = isIP(address)
    const bitsMax = version === 4 ? 32 : 128
    const isRange = bits !== undefined
    const prefixBits = isRange && /^\d{1,3}$/.test(bits) ? Number(bits) : Number.NaN
    if (version === 0 || rest.length > 0 || (isRange && !(prefixBits <= bitsMax))) {
      const hint = 'Give "*", an address, or a range such as "10.0.0.0/8".'
      throw new StratalogError('INVALID_REQUEST', `${JSON.stringify(text)} is not a valid client address`, { hint })
    }
    const range = new BlockList()
    range.addSubnet(address, isRange ? prefixBits : bitsMax, version === 4 ? 'ipv4' : 'ipv6')
    return new AddressPattern(text, range)
  }

  matches(address: string): boolean {
    if (this.#range === null) return true
    const version = isIP(address)
    return version !== 0 && this.#range.check(address, version === 4 ? 'ipv4' : 'ipv6')
  }
}
