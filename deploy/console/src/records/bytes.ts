/** Decodes base64, and formats bytes as a hex dump. */

const ROW_BYTES = 16

export function bytesOfBase64(text: string): Uint8Array {
  return Uint8Array.from(atob(text), (character) => character.charCodeAt(0))
}

/** Formats a hex dump with sixteen bytes per row: `0000  7b 22 70 61 …  {"pa…`. */
export function hexRows(bytes: Uint8Array): string {
  const rows: string[] = []
  for (let start = 0; start < bytes.length; start += ROW_BYTES) {
    const row = [...bytes.subarray(start, start + ROW_BYTES)]
    const digits = row.map((byte) => byte.toString(16).padStart(2, '0')).join(' ')
    const asciiText = row.map((byte) => (byte > 31 && byte < 127 ? String.fromCharCode(byte) : '·')).join('')
    rows.push(`${start.toString(16).padStart(4, '0')}  ${digits.padEnd(ROW_BYTES * 3 - 1)}  ${asciiText}`)
  }
  return rows.join('\n')
}
