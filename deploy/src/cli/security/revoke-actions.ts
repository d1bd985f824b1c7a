/** `stratalog security revoke`, `unrevoke` and `revocations`. */
import { X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  authorityIdOf,
  type CertificateIdentity,
  certificateIdentityOf,
  formatRevocation,
  normalizeSerial,
  parseRevocation,
  REVOKED_CERTIFICATES,
  type Revocation,
  RevocationList,
  revocationId,
} from '@stratalog/broker'
import type { AdminClient } from '@stratalog/client'
import { CommandError, fileError, usageError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { confirm } from '../confirm.ts'
import { printDone, printListing } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { type Column, leftColumn } from '../output/table.ts'
import { printWarning } from '../output/warning.ts'

interface SelectionOptions extends ClusterOptions<'dryRun'> {
  readonly cert?: readonly string[]
  readonly serial?: readonly string[]
  readonly issuer?: string
  readonly broker?: readonly number[]
  readonly client?: readonly string[]
}

interface RevokeOptions extends SelectionOptions {
  readonly dir: string
  readonly yes?: true
}

interface RevocationRow {
  /** The argument of `security unrevoke`. */
  readonly id: string
  /** A description of the revoked certificates. */
  readonly revokes: string
}

const COLUMNS: readonly Column<RevocationRow>[] = [
  leftColumn('ID', ({ id }) => id),
  leftColumn('REVOKES', ({ revokes }) => revokes),
]
const SELECTION_HINT = 'give --cert FILE, --serial HEX, --broker ID or --client NAME'

export async function revokeCertificates(options: RevokeOptions): Promise<void> {
  const { dryRun: validateOnly, yes, output } = options
  const revocations = [...(await certificateRevocations(options)), ...(await ownerRevocations(options))]
  if (revocations.length === 0) throw usageError('no certificate given', SELECTION_HINT)
  const rows = revocations.map(rowOf)
  const summary = rows.map(({ revokes }) => revokes).join('; ')
  if (!validateOnly) {
    const warning = `This disconnects and refuses ${summary}.`
    await confirm({ warning, name: 'revoke', declinedMessage: 'nothing was revoked' }, yes === true)
  }
  await withClient(options, async ({ admin, metadata }) => {
    // Fetch all broker addresses first. A broker cannot revoke its own certificate, so the request may
    // have to go to another broker.
    await metadata.refresh([])
    await admin.alterBrokerConfig(null, { set: revocationConfigChange('+', revocations), validateOnly })
  })
  const sentence = `${validateOnly ? 'can be revoked' : 'revoked'}: ${summary}`
  printDone(sentence, { revoked: !validateOnly, revocations: rows }, output)
}

export async function unrevokeCertificates(ids: readonly string[], options: SelectionOptions): Promise<void> {
  const { dryRun: validateOnly, output } = options
  const wantedIds = ids.map(parseId).map(revocationId)
  const selected = await certificateRevocations(options)
  const names = ownersOf(options).map(({ commonName }) => commonName)
  if (wantedIds.length + selected.length + names.length === 0) {
    throw usageError('no revocation given', `${SELECTION_HINT}, or an id from \`stratalog security revocations\``)
  }
  const removed = await withClient(options, async ({ admin }) => {
    const currentRevocations = await readRevocations(admin)
    const found = [
      ...wantedIds.flatMap((id) => requireMatches(currentRevocations, id, (entry) => revocationId(entry) === id)),
      ...selected.flatMap((each) =>
        requireMatches(currentRevocations, revocationId(each), (entry) => matchesSelection(each, entry)),
      ),
      ...names.flatMap((name) => requireMatches(currentRevocations, name, (entry) => ownerOf(entry) === name)),
    ]
    await admin.alterBrokerConfig(null, { set: revocationConfigChange('-', found), validateOnly })
    return found.map(rowOf)
  })
  const summary = removed.map(({ revokes }) => revokes).join('; ')
  const sentence = `${validateOnly ? 'would remove' : 'removed'} the revocation of ${summary}`
  printDone(sentence, { unrevoked: !validateOnly, revocations: removed }, output)
}

export async function listRevocations(options: ClusterOptions): Promise<void> {
  const rows = (await withClient(options, ({ admin }) => readRevocations(admin))).map(rowOf)
  if (rows.length === 0 && options.output === 'table') writeOutput('no certificate is revoked\n')
  else printListing(rows, COLUMNS, options.output)
}

/**
 * Returns the revocations for `--cert` and `--serial`. A certificate file is revoked by its key, which also covers
 * renewals with the same key.
 */
async function certificateRevocations({ cert = [], serial = [], issuer }: SelectionOptions): Promise<Revocation[]> {
  if (issuer !== undefined && serial.length === 0)
    throw usageError('--issuer applies only to --serial', 'add --serial HEX, or omit --issuer')
  const issuerId = issuer === undefined ? '' : await readCaId(issuer)
  const certificates = await Promise.all(cert.map((path) => readIdentity(path)))
  return [...certificates.map(keyRevocation), ...serial.map((text) => serialRevocation(text, issuerId))]
}

/**
 * Returns the revocations for `--broker` and `--client`. Each one revokes that broker's or client's certificate in the
 * security directory, and all of its earlier certificates.
 */
async function ownerRevocations(options: RevokeOptions): Promise<Revocation[]> {
  const hint =
    'give the directory of `stratalog security init` with --dir, or use --cert FILE or --serial HEX; the brokers of a host share the certificate of the first'
  const revocations: Revocation[] = []
  for (const { commonName, file } of ownersOf(options)) {
    const path = join(options.dir, commonName, file)
    const { commonName: name, issuer, notBeforeS } = await readIdentity(path, hint)
    warnIfShared(await readCertificate(path), options)
    revocations.push({ kind: 'name', commonName: name, issuer, notBeforeS })
  }
  return revocations
}

/**
 * Returns the common name and the certificate file of each `--broker` and `--client`. The common name is also the name
 * of the subdirectory that holds the file.
 */
function ownersOf({ broker = [], client = [] }: SelectionOptions): { commonName: string; file: string }[] {
  return [
    ...broker.map((brokerId) => ({ commonName: `broker-${brokerId}`, file: 'broker.pem' })),
    ...client.map((commonName) => ({ commonName, file: 'client.pem' })),
  ]
}

function warnIfShared({ subjectAltName = '' }: X509Certificate, { output }: ClusterOptions): void {
  const ids = new Set(Array.from(subjectAltName.matchAll(/DNS:broker-(\d+)\./g), ([, id]) => id))
  if (ids.size < 2) return
  const message = `brokers ${[...ids].join(', ')} share this certificate, and its revocation disconnects them all`
  printWarning(
    { code: 'CERTIFICATE_SHARED', message, hint: 'revoke it only when the whole host leaves, or its key is exposed' },
    output,
  )
}

function keyRevocation({ keyHash, commonName }: CertificateIdentity): Revocation {
  return { kind: 'key', keyHash, note: commonName }
}

function serialRevocation(text: string, issuer: string): Revocation {
  const revocation = text.startsWith('-') ? null : parseRevocation(`serial:${normalizeSerial(text)}`)
  if (revocation?.kind === 'serial' && revocation.issuer === '') return { ...revocation, issuer }
  throw usageError(`invalid value ${JSON.stringify(text)} for --serial`, 'give 1 to 64 hexadecimal digits')
}

function parseId(id: string): Revocation {
  const revocation = parseRevocation(id)
  if (revocation !== null) return revocation
  throw usageError(`invalid revocation id ${JSON.stringify(id)}`, 'see `stratalog security revocations`')
}

/**
 * Errors: `FILE_NOT_FOUND`, `FILE_UNREADABLE`, `INPUT_INVALID`.
 * @param hint replaces the default hint if the file cannot be read.
 */
async function readCertificate(path: string, hint?: string): Promise<X509Certificate> {
  const bytes = await readFile(path).catch((cause: unknown) => {
    const error = fileError(path, cause)
    throw new CommandError(error.code, error.message, hint ?? error.hint, error.exitStatus)
  })
  try {
    return new X509Certificate(bytes)
  } catch {
    throw new CommandError('INPUT_INVALID', `${path} is not a certificate`, 'give a PEM or DER certificate, not a key')
  }
}

async function readCaId(path: string): Promise<string> {
  const certificate = await readCertificate(path)
  if (certificate.ca) return authorityIdOf(certificate)
  const hint = 'give --issuer the certificate of the CA that assigned the serial numbers'
  throw new CommandError('INPUT_INVALID', `${path} is not a CA certificate`, hint)
}

async function readIdentity(path: string, hint?: string): Promise<CertificateIdentity> {
  const certificate = await readCertificate(path, hint)
  if (!certificate.ca) return certificateIdentityOf(certificate)
  const text = `${path} is a CA certificate; only client and broker certificates can be revoked`
  throw new CommandError('INPUT_INVALID', text, 'to distrust a CA, remove it from tls.ca.file and peer.tls.ca.file')
}

async function readRevocations(admin: AdminClient): Promise<readonly Revocation[]> {
  const settings = await admin.describeBrokerConfig(null)
  return new RevocationList(settings.find(({ key }) => key === REVOKED_CERTIFICATES)?.value ?? '').entries
}

function revocationConfigChange(sign: '+' | '-', revocations: readonly Revocation[]): Record<string, string> {
  return { [REVOKED_CERTIFICATES]: revocations.map((each) => sign + formatRevocation(each)).join(',') }
}

/** Returns the matching entries. Errors: `NOT_FOUND` if there are none. */
function requireMatches(
  entries: readonly Revocation[],
  description: string,
  isMatch: (entry: Revocation) => boolean,
): Revocation[] {
  const found = entries.filter(isMatch)
  if (found.length > 0) return found
  const hint = 'see `stratalog security revocations`'
  throw new CommandError('NOT_FOUND', `there is no revocation of ${description}`, hint)
}

/** Whether `selection` matches `entry`. `--serial` without `--issuer` matches that serial number under every CA. */
function matchesSelection(selection: Revocation, entry: Revocation): boolean {
  const isAnyIssuer = selection.kind === 'serial' && selection.issuer === ''
  if (isAnyIssuer && entry.kind === 'serial') return entry.serial === selection.serial
  return revocationId(entry) === revocationId(selection)
}

function ownerOf(revocation: Revocation): string {
  return revocation.kind === 'name' ? revocation.commonName : revocation.note
}

function rowOf(revocation: Revocation): RevocationRow {
  return { id: revocationId(revocation), revokes: descriptionOf(revocation) }
}

function descriptionOf(revocation: Revocation): string {
  switch (revocation.kind) {
    case 'key':
      return `certificates with key ${revocation.keyHash.slice(0, 12)}${revocation.note && ` (${revocation.note})`}`
    case 'serial':
      return `the certificate with serial number ${revocation.serial}${revocation.note && ` (${revocation.note})`}`
    case 'name': {
      const time = new Date(revocation.notBeforeS * 1000).toISOString()
      return `certificates of ${revocation.commonName} valid from ${time} or earlier`
    }
  }
}
