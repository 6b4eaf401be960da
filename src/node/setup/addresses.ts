import { parseHostPort } from '../service/config.js';

/**
 * Returns two banks that have the same host and port, or null. Names are not resolved, because each bank's
 * resolver may answer differently. An address that is not `host:port` is ignored.
 */
export function banksAtOneAddress(
  addresses: Readonly<Record<string, string | undefined>>,
): [string, string] | null {
  const bankByAddress = new Map<string, string>();
  for (const [bank, text = ''] of Object.entries(addresses)) {
    const parsed = parseHostPort(text);
    if (!parsed) continue;
    const address = `${parsed.host.toLowerCase()} ${parsed.port}`;
    const other = bankByAddress.get(address);
    if (other !== undefined) return [other, bank];
    bankByAddress.set(address, bank);
  }
  return null;
}
