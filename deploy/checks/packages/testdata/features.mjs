import useBucket from './bucket.cjs'
import useLibraries from './features.cjs'

const options = { hasOptionalDependencies: !process.argv.includes('--without-optional') }
await useLibraries((name) => import(name), options)
await useBucket((name) => import(name), options)
console.log(`the libraries ran on ${process.version}`)
