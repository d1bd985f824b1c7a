/** Writes a POSIX `ustar` archive: for each file a 512-byte header, then the content padded to a whole block. */
const BLOCK_BYTES = 512

export interface ArchivedFile {
  /** At most 100 bytes. */
  readonly name: string
  readonly content: string
}

/** Builds the archive. `modifiedAtMs` is the modification time of all files, in ms since 1970. */
export function tarOf(files: readonly ArchivedFile[], modifiedAtMs: number): Buffer {
  const blocks = files.flatMap(({ name, content }) => {
    const bytes = Buffer.from(content)
    const padding = Buffer.alloc((BLOCK_BYTES - (bytes.length % BLOCK_BYTES)) % BLOCK_BYTES)
    return [headerOf(name, bytes.length, modifiedAtMs), bytes, padding]
  })
  return Buffer.concat([...blocks, Buffer.alloc(2 * BLOCK_BYTES)])
}

function headerOf(name: string, sizeBytes: number, modifiedAtMs: number): Buffer {
  const header = Buffer.alloc(BLOCK_BYTES)
  const octal = (value: number, digits: number): string => value.toString(8).padStart(digits, '0')
  // The fields, in order: name, mode, uid, gid, size, modification time, checksum, file type, magic and version.
  header.write(name, 0, 100)
  header.write(octal(0o600, 7), 100)
  header.write(octal(0, 7), 108)
  header.write(octal(0, 7), 116)
  header.write(octal(sizeBytes, 11), 124)
  header.write(octal(Math.floor(modifiedAtMs / 1000), 11), 136)
  // The checksum is computed with its own field set to spaces.
  header.write(' '.repeat(8), 148)
  header.write('0', 156)
  header.write('ustar\0' + '00', 257)
  const sum = header.reduce((total, byte) => total + byte, 0)
  header.write(`${octal(sum, 6)}\0 `, 148)
  return header
}
