/** The behavior of linked fields and enums, which follows from the file's syntax or from the features of its edition. */
import { type Enum, entryValues, type Field, isEdition, mapEntryOf, type Option, optionValue, textOf } from './model.ts'

export function isRequired(field: Field): boolean {
  return field.label === 'required' || featureOf(field, 'field_presence') === 'LEGACY_REQUIRED'
}

/** Whether an absent field differs from one that has its default value. */
export function hasPresence(field: Field): boolean {
  if (field.label === 'repeated') return false
  if (field.label !== null || field.oneof !== null || field.target?.kind === 'message') return true
  return field.file.syntax !== 'proto3' && featureOf(field, 'field_presence') !== 'IMPLICIT'
}

/** Whether a repeated field is written in packed form, provided that its type allows that. */
export function isPacked(field: Field): boolean {
  if (isEdition(field.file)) return featureOf(field, 'repeated_field_encoding') !== 'EXPANDED'
  const packed = textOf(optionValue(field.options, 'packed'))
  return packed === undefined ? field.file.syntax === 'proto3' : packed === 'true'
}

/** Whether a message field is enclosed in group tags, in place of a length prefix. */
export function isDelimited(field: Field): boolean {
  if (field.target?.kind !== 'message' || mapEntryOf(field) !== null || field.parent?.isMapEntry) return false
  return field.isGroup || featureOf(field, 'message_encoding') === 'DELIMITED'
}

/** Whether numbers without a name are valid values. */
export function isOpenEnum(type: Enum): boolean {
  return isEdition(type.file) ? featureOf(type, 'enum_type') !== 'CLOSED' : type.file.syntax === 'proto3'
}

/** Returns the innermost setting of a feature; undefined for the edition's default. */
function featureOf(member: Field | Enum, name: string): string | undefined {
  if (!isEdition(member.file)) return undefined
  let value = featureIn(member.options, name)
  for (let outer = member.parent; outer !== null; outer = outer.parent) value ??= featureIn(outer.options, name)
  return value ?? featureIn(member.file.options, name)
}

function featureIn(options: readonly Option[], name: string): string | undefined {
  for (const { path, value } of options) {
    if (path[0] !== 'features') continue
    const setting = path[1] === name ? value : path.length === 1 ? entryValues(value, name)[0] : undefined
    if (setting !== undefined) return textOf(setting)
  }
  return undefined
}
