/** A test broker behind a slow link. Clients know only the link's address. */

import { startTestBroker, type TestBroker, type TestBrokerOptions } from '../test-broker.ts'
import { SlowLink, type SlowLinkOptions } from './slow-link.ts'

export interface SlowLinkBroker extends AsyncDisposable {
  /** The broker's address through the slow link. */
  readonly bootstrap: string
  /** The broker itself. Connections to its own address bypass the slow link. */
  readonly near: TestBroker
  /** The slow link between clients and the broker. */
  readonly line: SlowLink
}

/** Starts the broker and the link. Dispose of the result (`await using`) to stop both. */
export async function startSlowLinkBroker(
  linkOptions: SlowLinkOptions,
  options: TestBrokerOptions = {},
): Promise<SlowLinkBroker> {
  const line = new SlowLink(linkOptions)
  let brokerPort = 0
  // The link listens on a port of its own, and forwards connections to the broker's port.
  const port = await line.forwardTo(() => brokerPort)
  const bootstrap = `127.0.0.1:${port}`
  const near = await startTestBroker({ ...options, settings: { ...options.settings, advertised: bootstrap } })
  brokerPort = near.broker.address.port
  return {
    bootstrap,
    near,
    line,
    async [Symbol.asyncDispose]() {
      await line.close()
      await near[Symbol.asyncDispose]()
    },
  }
}
