/**
 * The JSX element factory for the build. It gives a smaller bundle than Preact's automatic JSX runtime would. The
 * automatic runtime is used only for type checking.
 */
export { Fragment, h } from 'preact'
