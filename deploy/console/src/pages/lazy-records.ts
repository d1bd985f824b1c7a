/** The Records tab of a topic, which is built into a script that is loaded on first use. */
export { Records } from './records.tsx'
