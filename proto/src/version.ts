/** The release of this code. All packages have the same; a test compares it with their package.json. */
export const VERSION = '0.3.0'
