/** Keeps the order of a list stable while it is shown, because a row that moves under the pointer causes misclicks. */

/**
 * Sorts items into the order in which they were last shown. New items come last.
 *
 * @param order the keys in the previous order.
 */
export function inPreviousOrder<Item>(
  items: readonly Item[],
  keyOf: (item: Item) => string,
  order: readonly string[],
): Item[] {
  const ranks = new Map(order.map((key, rank) => [key, rank]))
  const rankOf = (item: Item): number => ranks.get(keyOf(item)) ?? order.length
  return [...items].sort((a, b) => rankOf(a) - rankOf(b))
}
