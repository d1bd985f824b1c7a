/** Keeps the order of a list stable while it is shown, because a row that moves under the pointer causes misclicks. */

/** @param order keys as they were shown last. @returns the items in that order, new ones at the end. */
export function inOrder<Item>(items: readonly Item[], keyOf: (item: Item) => string, order: readonly string[]): Item[] {
  const ranks = new Map(order.map((key, rank) => [key, rank]))
  const rankOf = (item: Item): number => ranks.get(keyOf(item)) ?? order.length
  return [...items].sort((a, b) => rankOf(a) - rankOf(b))
}
