/**
 * The DNS name in a broker's certificate that identifies it to other brokers, independently of its address.
 *
 * The name is never resolved and is case-insensitive. `stratalog` is not a real top-level domain.
 */
export function peerDnsName(brokerId: number, clusterId: string): string {
  return `broker-${brokerId}.${clusterId}.stratalog`
}
