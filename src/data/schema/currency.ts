/**
 * Returns the decimals of a currency's minor unit under ISO 4217. An unknown code has two.
 * `Intl` follows everyday use instead, and changes with Node.
 */
export function decimalsOf(currency: string): number {
  if (/^(BIF|CLP|DJF|GNF|ISK|JPY|KMF|KRW|PYG|RWF|UGX|UYI|VND|VUV|XAF|XOF|XPF)$/.test(currency)) return 0;
  if (/^(CLF|UYW)$/.test(currency)) return 4;
  return /^(BHD|IQD|JOD|KWD|LYD|OMR|TND)$/.test(currency) ? 3 : 2;
}
