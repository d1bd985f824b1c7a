/**
 * The JSX element factory for the build. It produces a smaller bundle than Preact's automatic JSX runtime, which is
 * used only for type checking.
 */
export { Fragment, h } from 'preact'
