// Prints the globals, their static members and the exports of the built-in modules of this Node, one on each line.
import { builtinModules, createRequire } from 'node:module'

const require = createRequire(import.meta.url)
const isPublic = (name) => /^[a-zA-Z]\w*$/.test(name)
const names = []
for (const name of Object.getOwnPropertyNames(globalThis).filter(isPublic)) {
  names.push(name)
  if (!/^([A-Z]|process$)/.test(name)) continue
  const members = Object.getOwnPropertyNames(globalThis[name] ?? {}).filter(isPublic)
  names.push(...members.map((member) => `${name}.${member}`))
}
for (const name of builtinModules.filter((each) => !/^(_|constants$|process$|repl$|sys$|node:test)/.test(each))) {
  const specifier = name.startsWith('node:') ? name : `node:${name}`
  const members = Object.keys(require(specifier)).filter(isPublic)
  names.push(specifier, ...members.map((member) => `${specifier}.${member}`))
}
console.log(names.sort().join('\n'))
