/** The release version, shared by all packages. A test compares it with each package.json. */
export const VERSION = '0.7.0'
