/** The suffix that turns a queue's name into the name of its dead-letter topic. */
export const DEAD_SUFFIX = '.dead'
