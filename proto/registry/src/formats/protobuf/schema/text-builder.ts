/** Builds indented text of bounded size, and writes options in the layout of Confluent Schema Registry. */
import { SOURCE_BYTES_MAX } from '../../../limits.ts'
import { invalidSchema } from '../../format.ts'
import { quote } from './literals.ts'
import type { Option, OptionValue } from './model.ts'

export class TextBuilder {
  text = ''
  #indent = ''

  /** Continues the current line. Errors: INVALID_SCHEMA, because indentation can multiply the size of the input. */
  append(text: string): void {
    this.text += text
    if (this.text.length > SOURCE_BYTES_MAX) {
      throw invalidSchema(`its formatted text is larger than ${SOURCE_BYTES_MAX} bytes`)
    }
  }

  /** Starts a new line. */
  line(text = ''): void {
    this.append((this.text === '' ? '' : '\n') + this.#indent + text)
  }

  /** Writes indented lines between brackets. The brackets are adjacent if there are no lines. */
  bracket(opener: string, closer: string, writeLines: () => void): void {
    this.append(opener)
    const start = this.text.length
    this.#indent += '  '
    writeLines()
    this.#indent = this.#indent.slice(2)
    if (this.text.length === start) this.append(closer)
    else this.line(closer)
  }

  optionStatements(options: readonly Option[]): void {
    for (const option of options) {
      this.line('option ')
      this.#option(option)
      this.append(';')
    }
  }

  /** Writes the options that follow a field. */
  optionList(options: readonly Option[]): void {
    if (options.length > 1) {
      this.#commaSeparated(' [', ']', options, (option) => this.#option(option))
    } else if (options.length === 1) {
      this.append(' [')
      this.#option(options[0]!)
      this.append(']')
    }
  }

  optionValue(value: OptionValue): void {
    if (value.kind === 'message') {
      this.#commaSeparated('{', '}', value.entries, ([key, each]) => {
        this.append(`${key}: `)
        this.optionValue(each)
      })
    } else if (value.kind === 'list') {
      this.#commaSeparated('[', ']', value.items, (item) => this.optionValue(item))
    } else {
      this.append(value.kind === 'string' ? quote(value.bytes) : value.text)
    }
  }

  #option({ path, value }: Option): void {
    this.append(`${path.join('.')} = `)
    this.optionValue(value)
  }

  #commaSeparated<Item>(opener: string, closer: string, items: readonly Item[], write: (item: Item) => void): void {
    this.bracket(opener, closer, () => {
      for (const [index, item] of items.entries()) {
        if (index > 0) this.append(',')
        this.line()
        write(item)
      }
    })
  }
}

export function optionValueText(value: OptionValue): string {
  const builder = new TextBuilder()
  builder.optionValue(value)
  return builder.text
}
