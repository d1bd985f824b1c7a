/**
 * Writes Avro payloads as JSON without building their values.
 *
 * Only records, arrays, unions and plain strings are handled here. Every other type is decoded and written as usual.
 * Invariant: the result is that of `toJsonText` for the decoded value. Errors lack the path of the field.
 */
import type { JsonBytes } from '../../values/json-bytes.ts'
import { jsonWriter } from '../../values/to-json.ts'
import { type AvroType, bareBranch, branchName, type RecordType, type UnionType } from './avro-type.ts'
import { dataTypeOf } from './data-type-of.ts'
import { isZeroWidth, valueDecoder, zeroWidthCountOf } from './decoder.ts'
import type { Defaults } from './defaults.ts'
import { logicalTypeOf } from './logical-types.ts'
import { PayloadReader } from './payload-reader.ts'

type Transcode = (input: PayloadReader, output: JsonBytes) => void

export function payloadTranscoder(root: AvroType, defaults: Defaults): (payload: Buffer, output: JsonBytes) => void {
  const transcode = new TranscoderCompiler(defaults).compile(root)
  const isRaw = root.kind === 'bytes'
  return (payload, output) => {
    const input = new PayloadReader(payload, isRaw, false)
    transcode(input, output)
    input.finish()
  }
}

class TranscoderCompiler {
  readonly #defaults: Defaults
  /** A named type can occur many times, and within itself. */
  readonly #compiled = new Map<AvroType, Transcode>()

  constructor(defaults: Defaults) {
    this.#defaults = defaults
  }

  compile(type: AvroType): Transcode {
    return this.#compiled.getOrInsertComputed(type, () => this.#transcoderOf(type))
  }

  #transcoderOf(type: AvroType): Transcode {
    if (logicalTypeOf(type) !== undefined) return this.#throughValue(type)
    switch (type.kind) {
      case 'string':
        return (input, output) => input.copyString(output)
      case 'array':
        return arrayTranscoder(this.compile(type.element), isZeroWidth(type.element))
      case 'union':
        return this.#union(type)
      case 'record':
        return this.#record(type)
      default:
        return this.#throughValue(type)
    }
  }

  #throughValue(type: AvroType): Transcode {
    const decode = valueDecoder(type, this.#defaults)
    const write = jsonWriter(dataTypeOf(type, this.#defaults))
    return (input, output) => output.appendText(write(decode(input)))
  }

  #union(type: UnionType): Transcode {
    const branches = type.branches.map((branch): Transcode => {
      const transcode = this.compile(branch)
      if (branch.kind === 'null' || bareBranch(type)) return transcode
      const prefix = `{${JSON.stringify(branchName(branch))}:`
      return (input, output) => {
        output.appendText(prefix)
        transcode(input, output)
        output.appendText('}')
      }
    })
    return (input, output) => branches[input.index(branches.length, 'union')]!(input, output)
  }

  #record(type: RecordType): Transcode {
    const prefixes = type.fields.map(({ name }, index) =>
      Buffer.from(`${index > 0 ? ',' : '{'}${JSON.stringify(name)}:`),
    )
    const end = type.fields.length === 0 ? '{}' : '}'
    const zeroWidthCount = zeroWidthCountOf(type)
    // Compiling on first use supports recursive types.
    let fields: readonly Transcode[] | undefined
    return (input, output) => {
      fields ??= type.fields.map((field) => this.compile(field.type))
      input.enter()
      input.countZeroWidth(zeroWidthCount)
      for (let index = 0; index < fields.length; index++) {
        output.appendBytes(prefixes[index]!)
        fields[index]!(input, output)
      }
      input.leave()
      output.appendText(end)
    }
  }
}

function arrayTranscoder(transcode: Transcode, hasZeroWidthItems: boolean): Transcode {
  return (input, output) => {
    input.enter()
    let separator = '['
    for (let count = input.blockCount(); count > 0; count = input.blockCount()) {
      if (hasZeroWidthItems) input.countZeroWidth(count)
      for (; count > 0; count--, separator = ',') {
        output.appendText(separator)
        transcode(input, output)
      }
    }
    input.leave()
    output.appendText(separator === '[' ? '[]' : ']')
  }
}
