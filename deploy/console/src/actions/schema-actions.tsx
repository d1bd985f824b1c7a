/** The dialogs that register and delete schemas, and that change a compatibility level. */
import { indentedJson } from '@stratalog/proto/json-text'
import { ApiResponseError } from '../api/client.ts'
import { callRegistry, configPath, type Schema, type SchemaReference, subjectPath } from '../api/registry.ts'
import { navigate, pageUrl } from '../frame/router.ts'
import { Warnings } from '../parts/basics.tsx'
import { idlePreview, lossPreview, openAction, openConfirmation, type Preview, useField } from './action.tsx'

const SCHEMA_TYPES = ['AVRO', 'PROTOBUF', 'JSON']
const DEFAULT_LEVEL = 'registry default'
const LEVEL_EFFECTS: Readonly<Record<string, string>> = {
  BACKWARD: 'A new schema must be able to read data of the latest version.',
  BACKWARD_TRANSITIVE: 'A new schema must be able to read data of all versions.',
  FORWARD: 'The latest version must be able to read data of a new schema.',
  FORWARD_TRANSITIVE: 'All versions must be able to read data of a new schema.',
  FULL: "A new schema and the latest version must be able to read each other's data.",
  FULL_TRANSITIVE: "A new schema and all versions must be able to read each other's data.",
  NONE: 'New schemas are not checked, so they can break consumers.',
}

/** @param base the schema with which the form starts; null for an empty form. */
export function openRegisterSchema(initialSubject: string, base: Schema | null): void {
  openAction('Register a schema', () => {
    const [subjectText, subjectField] = useField('Subject', initialSubject, { hint: 'TOPIC-value or TOPIC-key.' })
    const subject = subjectText.trim()
    const [schemaType, schemaTypeField] = useField('Type', base?.schemaType ?? 'AVRO', { options: SCHEMA_TYPES })
    const [schema, schemaField] = useField(
      'Schema',
      () => (schemaType === 'PROTOBUF' ? base!.schema : indentedJson(base?.schema ?? '')),
      { type: 'multiline', rows: 12 },
    )
    const [referenceLines, referenceLinesField] = useField(
      'References',
      (base?.references ?? []).map(referenceText).join('\n'),
      { type: 'multiline', hint: 'One NAME=SUBJECT:VERSION per line.' },
    )
    const lines = referenceLines.split('\n').filter((line) => line.trim() !== '')
    const references = lines.flatMap((line) => parseReference(line) ?? [])
    const body = { schemaType, schema, references }
    const preview = async (): Promise<Preview> => {
      if (subject === '' || schema.trim() === '') return idlePreview('Enter a subject and a schema.')
      if (references.length === lines.length) return await previewRegistration(subject, body)
      return { text: 'Each reference must be NAME=SUBJECT:VERSION.', tone: 'bad', isSubmitDisabled: true }
    }
    const register = async (): Promise<void> => {
      const { version } = await callRegistry<{ version?: number }>('POST', `${subjectPath(subject)}/versions`, body)
      navigate(pageUrl(['registry', subject], { version }))
    }
    const referenceArgs = references.flatMap((reference) => ['--reference', referenceText(reference)])
    return {
      previewKey: JSON.stringify([subject, schemaType, schema, referenceLines]),
      preview,
      cliArgs: [
        'schema',
        'register',
        subject || 'SUBJECT',
        'FILE',
        '--type',
        schemaType.toLowerCase(),
        ...referenceArgs,
      ],
      submitLabel: 'Register',
      onSubmit: register,
      fields: [subjectField, schemaTypeField, schemaField, referenceLinesField],
    }
  })
}

async function previewRegistration(subject: string, schema: Schema): Promise<Preview> {
  const path = `compatibility/${subjectPath(subject)}/versions?verbose=true`
  const { messages } = await callRegistry<{ messages: readonly string[] }>('POST', path, schema)
  if (messages.length === 0) return { text: 'The schema is valid and compatible.' }
  const details = <Warnings texts={messages} />
  return { text: 'The schema cannot be registered.', tone: 'bad', details, isSubmitDisabled: true }
}

function referenceText({ name, subject, version }: SchemaReference): string {
  return `${name}=${subject}:${version}`
}

function parseReference(line: string): SchemaReference | null {
  const [, name, subject, version] = /^([^=]+)=(.+):(\d+)$/.exec(line.trim()) ?? []
  return name === undefined ? null : { name, subject: subject!, version: Number(version) }
}

/** @param subject null for the registry's default. */
export function openSetCompatibility(subject: string | null, initialLevel: string): void {
  const title = subject === null ? 'Change the default compatibility' : `Change the compatibility of ${subject}`
  openAction(title, () => {
    const [level, levelField] = useField('Level', initialLevel, {
      options: [...Object.keys(LEVEL_EFFECTS), ...(subject === null ? [] : [DEFAULT_LEVEL])],
    })
    const isDefault = level === DEFAULT_LEVEL
    const text = LEVEL_EFFECTS[level] ?? "The subject uses the registry's default level."
    const apply = (): Promise<unknown> =>
      isDefault
        ? callRegistry('DELETE', configPath(subject)).catch(ignoreNotFound)
        : callRegistry('PUT', configPath(subject), { compatibility: level })
    return {
      preview: async () => ({ text, tone: level === 'NONE' ? 'warn' : null }),
      cliArgs: ['schema', 'compatibility', subject ?? false, ...(isDefault ? ['--unset'] : ['--set', level])],
      submitLabel: 'Change',
      onSubmit: apply,
      fields: levelField,
    }
  })
}

/** A subject without a level of its own already has the default. */
function ignoreNotFound(error: unknown): void {
  if (!(error instanceof ApiResponseError && error.error.code.startsWith('404'))) throw error
}

/**
 * @param version null for the whole subject.
 * @param isPermanent true for what is already soft-deleted.
 */
export function openDeleteSchema(subject: string, version: number | null, isPermanent: boolean): void {
  const path = version === null ? subjectPath(subject) : `${subjectPath(subject)}/versions/${version}`
  const loss = 'Records with a schema that no other version has can no longer be decoded. This cannot be undone.'
  const preview: Preview = isPermanent
    ? lossPreview(loss, subject)
    : { text: 'Producers can no longer select it. Existing records are still decoded.', tone: 'warn' }
  const remove = async (): Promise<void> => {
    await callRegistry('DELETE', `${path}?permanent=${isPermanent}`)
    if (isPermanent || version === null) navigate(pageUrl(['registry']))
  }
  openConfirmation(`Delete ${version === null ? '' : `version ${version} of `}${subject}`, {
    preview,
    cliArgs: [
      'schema',
      'delete',
      subject,
      ...(version === null ? [] : ['--version', version]),
      isPermanent && '--permanent',
    ],
    submitLabel: 'Delete',
    onSubmit: remove,
  })
}
