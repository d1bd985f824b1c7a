/** The page of a subject with its versions, and the page of the schema that a record names. */
import { indentedJson } from '@stratalog/proto/json-text'
import { openDeleteSchema, openRegisterSchema, openSetCompatibility } from '../../actions/schema-actions.tsx'
import {
  type Schema,
  type SchemaReference,
  type SubjectVersion,
  subjectPath,
  useCompatibility,
  useRegistry,
} from '../../api/registry.ts'
import { mayDo } from '../../api/session.ts'
import { printableLines, printableText } from '../../format/printable-text.ts'
import { pageUrl, route } from '../../frame/router.ts'
import { CopyButton, PageHead, Pairs, SectionHead, tabLinks } from '../../parts/basics.tsx'
import { Button } from '../../parts/controls.tsx'
import { Section } from '../../parts/section.tsx'

type VersionName = Pick<SubjectVersion, 'subject' | 'version'>

export function SubjectPage({ subject }: { readonly subject: string }) {
  // The number of a soft-deleted version is negative.
  const source = useRegistry<readonly number[]>(`${subjectPath(subject)}/versions?deletedAsNegative=true`)
  const versions = source.data.value
  const level = useCompatibility(subject)
  const isDeleted = versions?.every((version) => version < 0) === true
  return (
    <>
      <PageHead title={printableText(subject)} breadcrumb={<Breadcrumb />}>
        {level !== null && <p class="sum">Compatibility: {level}</p>}
        <span class="grow" />
        {mayDo('change-schemas') && versions !== null && level !== null && (
          <>
            <Button text="Change compatibility…" onClick={() => openSetCompatibility(subject, level)} />
            <Button
              text={isDeleted ? 'Delete subject permanently…' : 'Delete subject…'}
              onClick={() => openDeleteSchema(subject, null, isDeleted)}
            />
          </>
        )}
      </PageHead>
      <Section source={source}>{(numbers) => <Versions subject={subject} numbers={numbers} />}</Section>
    </>
  )
}

function Versions({ subject, numbers }: { readonly subject: string; readonly numbers: readonly number[] }) {
  const latest = numbers.findLast((number) => number > 0) ?? Math.abs(numbers.at(-1)!)
  const version = Number(route.value.query.get('version') ?? latest)
  const source = useRegistry<SubjectVersion>(`${subjectPath(subject)}/versions/${version}?deleted=true`)
  const isDeleted = numbers.includes(-version)
  const tabs = numbers.toReversed().map((number) => {
    const name = number < 0 ? `Version ${-number} (deleted)` : `Version ${number}`
    return [name, versionUrl({ subject, version: Math.abs(number) }), Math.abs(number) === version] as const
  })
  return (
    <>
      <nav class="tabs" style={{ flexWrap: 'wrap' }} aria-label="Versions">
        {tabLinks(tabs)}
      </nav>
      <Section source={source} rows={12}>
        {(found) => (
          <>
            <SectionHead title={`Version ${version}, schema id ${found.id}`}>
              <span class="grow" />
              {mayDo('change-schemas') && (
                <>
                  <Button text="New version…" onClick={() => openRegisterSchema(subject, found)} />
                  <Button
                    text={isDeleted ? 'Delete version permanently…' : 'Delete version…'}
                    onClick={() => openDeleteSchema(subject, version, isDeleted)}
                  />
                </>
              )}
            </SectionHead>
            <SchemaContent schema={found} />
          </>
        )}
      </Section>
    </>
  )
}

/** @param schemaKey an id or a GUID. */
export function SchemaPage({ schemaKey }: { readonly schemaKey: string }) {
  const isId = /^\d+$/.test(schemaKey)
  const source = useRegistry<Schema>(`schemas/${isId ? 'ids' : 'guids'}/${encodeURIComponent(schemaKey)}`)
  return (
    <>
      <PageHead title={`Schema ${schemaKey}`} breadcrumb={<Breadcrumb />} />
      <Section source={source} rows={12}>
        {(schema) => (
          <>
            {isId && <VersionsWithId id={schemaKey} />}
            <SchemaContent schema={schema} />
          </>
        )}
      </Section>
    </>
  )
}

function VersionsWithId({ id }: { readonly id: string }) {
  const source = useRegistry<readonly VersionName[]>(`schemas/ids/${id}/versions?deleted=true`)
  return (
    <Section source={source} rows={1}>
      {(versions) => <Pairs pairs={versions.map((name) => ['Registered as', <VersionLink name={name} />])} />}
    </Section>
  )
}

function SchemaContent({ schema: { schemaType = 'AVRO', schema, references = [] } }: { readonly schema: Schema }) {
  const text = schemaType === 'PROTOBUF' ? schema : indentedJson(schema)
  return (
    <>
      <Pairs pairs={[['Type', schemaType], ...references.map(referencePair)]} />
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be focusable */}
      <section class="value-box" tabIndex={0} aria-label="Schema text">
        <pre>{printableLines(text)}</pre>
      </section>
      <p>
        <CopyButton text={text}>Copy schema</CopyButton>
      </p>
    </>
  )
}

function referencePair(reference: SchemaReference) {
  return ['Reference', [<code>{printableText(reference.name)}</code>, ': ', <VersionLink name={reference} />]] as const
}

function VersionLink({ name }: { readonly name: VersionName }) {
  return <a href={versionUrl(name)}>{`${printableText(name.subject)}, version ${name.version}`}</a>
}

function versionUrl({ subject, version }: VersionName): string {
  return pageUrl(['registry', subject], { version })
}

function Breadcrumb() {
  return <a href={pageUrl(['registry'])}>Schemas</a>
}
