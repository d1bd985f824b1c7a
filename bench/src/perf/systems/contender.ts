/**
 * A contender in a benchmark: the system under test, the client library that drives it, and its durability class,
 * which defines what an acknowledgement guarantees.
 */
import { KNOWN_SYSTEMS } from './known-systems.ts'
import { comparedSystems, stratalogSystem } from './stratalog-system.ts'
import { DURABILITY_CLASSES, type DurabilityClass, type SystemKind } from './system.ts'

export interface Contender {
  readonly kind: SystemKind
  readonly client: string
  readonly durabilityClass: DurabilityClass
  /** The system's name, followed by the client's name unless that is the default client: `stratalog`, `stratalog/java`. */
  readonly name: string
}

/** Parses `system@class` or `system/client@class`. Throws if the system, client or class is unknown. */
export function parseContender(text: string): Contender {
  const match = /^([a-z0-9-]+)(?:\/([a-z0-9-]+))?@([a-z-]+)$/.exec(text)
  if (match === null) throw new RangeError(`contender ${text}: must be system@class or system/client@class`)
  const [, system = '', client, className = ''] = match
  const kind = KNOWN_SYSTEMS.get(system)
  if (kind === undefined) throw new RangeError(`contender ${text}: systems are ${[...KNOWN_SYSTEMS.keys()].join(', ')}`)
  const durabilityClass = DURABILITY_CLASSES.find((each) => each === className)
  if (durabilityClass === undefined || !kind.classes.includes(durabilityClass)) {
    throw new RangeError(`contender ${text}: ${system} runs in ${kind.classes.join(', ')}`)
  }
  const chosen = client ?? kind.clients[0] ?? ''
  if (!kind.clients.includes(chosen)) throw new RangeError(`contender ${text}: clients are ${kind.clients.join(', ')}`)
  return { kind, client: chosen, durabilityClass, name: chosen === kind.clients[0] ? system : `${system}/${chosen}` }
}

/** Follows a contender of Stratalog with the same one from another checkout, if there is one. */
export function withBaseline(contender: Contender, checkout: string | undefined): Contender[] {
  if (checkout === undefined || contender.kind !== stratalogSystem) return [contender]
  const { current, baseline } = comparedSystems(checkout)
  return [
    { ...contender, kind: current },
    { ...contender, kind: baseline, name: contender.name.replace(current.name, baseline.name) },
  ]
}
