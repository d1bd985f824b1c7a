/** Dialogs that set and remove quotas. */
import type { Quota } from '@stratalog/proto/http-api'
import { useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { entityOptions, parseQuotaValue, quotaOwner, quotaUnit, quotaValue } from '../format/quotas.ts'
import { formatWithUnit } from '../format/setting-values.ts'
import { Field, idlePreview, openAction, openConfirmation, type Preview, useField } from './action.tsx'

const CLIENT_KEYS = ['producer_byte_rate', 'consumer_byte_rate', 'controller_mutation_rate']
const ADDRESS_KEYS = ['connection_creation_rate']
/** The fields that identify each kind of entity. */
const ENTITY_FIELDS = {
  user: ['user'],
  'client id': ['clientId'],
  'user and client id': ['user', 'clientId'],
  'IP address': ['address'],
} as const
const FIELD_LABELS = { user: 'User', clientId: 'Client id', address: 'Address' } as const
type EntityKind = keyof typeof ENTITY_FIELDS

/** @param existing the quota whose value to change; null to choose the entity and the quota. */
export function openSetQuota(existing: Quota | null): void {
  openAction(existing === null ? 'Set a quota' : `Change ${existing.key}`, () => {
    const [kind, kindField] = useField<EntityKind>('Applies to', 'user', { options: Object.keys(ENTITY_FIELDS) })
    const [names, setNames] = useState({ user: '', clientId: '', address: '' })
    const [chosenKey, setChosenKey] = useState('')
    const [valueText, valueField] = useField('Per second', existing === null ? '' : editableValue(existing))
    const fields = ENTITY_FIELDS[kind]
    const keys = kind === 'IP address' ? ADDRESS_KEYS : CLIENT_KEYS
    const key = existing?.key ?? (keys.includes(chosenKey) ? chosenKey : keys[0]!)
    const entity = existing ?? Object.fromEntries(fields.map((field) => [field, names[field] || null]))
    const quota: Quota = { ...entity, key, value: parseQuotaValue(key, valueText) }
    const preview = async (): Promise<Preview> => {
      // A null value in the request would remove the quota.
      if (quota.value === null) {
        const example = quotaUnit(key) === null ? '20' : '10 MiB'
        return idlePreview(`Per second must be a number, such as ${example}.`)
      }
      await callApi('changeQuotas', { dryRun: true }, { quotas: [quota] })
      return { text: `Each broker limits ${quotaOwner(quota)} to ${quotaValue(quota)} per second.` }
    }
    return {
      previewKey: JSON.stringify(quota),
      preview,
      cliArgs: ['quota', 'set', ...entityOptions(quota), `--${key.replaceAll('_', '-')}`, quota.value ?? 'VALUE'],
      submitLabel: 'Set quota',
      onSubmit: () => callApi('changeQuotas', {}, { quotas: [quota] }),
      fields: [
        existing === null && (
          <>
            {kindField}
            {fields.map((field) => (
              <Field
                key={field}
                label={FIELD_LABELS[field]}
                value={names[field]}
                onInput={(name) => setNames({ ...names, [field]: name })}
                hint="Empty: the default for those without their own quota."
              />
            ))}
            <Field label="Limit" value={key} onInput={setChosenKey} options={keys} />
          </>
        ),
        valueField,
      ],
    }
  })
}

function editableValue({ key, value }: Quota): string {
  return formatWithUnit(String(value), quotaUnit(key)) ?? String(value)
}

export function openRemoveQuota(quota: Quota): void {
  const request = { quotas: [{ ...quota, value: null }] }
  openConfirmation(`Remove ${quota.key}`, {
    async preview() {
      await callApi('changeQuotas', { dryRun: true }, request)
      return { text: `For ${quotaOwner(quota)}, the next less specific quota then applies, if there is one.` }
    },
    cliArgs: ['quota', 'remove', ...entityOptions(quota), '--key', quota.key],
    submitLabel: 'Remove',
    onSubmit: () => callApi('changeQuotas', {}, request),
  })
}
