/** Appended to the name of a queue, it names the topic of the queue's dead letters. */
export const DEAD_SUFFIX = '.dead'
