import useLibraries from './features.cjs'

await useLibraries((name) => import(name), { hasOptionalDependencies: !process.argv.includes('--without-optional') })
console.log(`the libraries ran on ${process.version}`)
