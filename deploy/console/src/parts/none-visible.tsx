/** The text for a list that is empty for this user, but may have items that the user is not authorized to see. */

export function NoneVisible({ items, resource }: { readonly items: string; readonly resource: 'topic' | 'group' }) {
  return (
    <p class="empty">
      No {items} are visible to you. You need the Describe permission on a {resource} to see it here.
    </p>
  )
}
