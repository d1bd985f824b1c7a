/**
 * The element factory for the build. It yields smaller code than the JSX runtime that the compiler uses for type
 * checks.
 */
export { Fragment, h } from 'preact'
