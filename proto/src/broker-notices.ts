/** The notices of a single broker that need an operator. A notice is a sentence, whose beginning gives its kind. */

export const BROKER_NOTICES = {
  'disk-wait': 'writes wait for the disk',
  capacity: 'a limit was reached',
  'set-aside': 'records that the cluster may have lost are set aside',
} as const
