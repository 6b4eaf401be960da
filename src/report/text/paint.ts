/** Functions that colour text for a terminal. They return the text unchanged if colour is off. */
export type Paint = Readonly<Record<Style, (text: string) => string>>;

type Style = 'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'blue';

/** The environment variables, some of which control colour. */
type PaintEnvironment = Readonly<Record<string, string | undefined>>;

/**
 * Returns ANSI colours for a terminal that is not `dumb`, and no colours for other streams. A non-empty
 * `NO_COLOR` (https://no-color.org) turns them off. Otherwise `FORCE_COLOR` turns them on, or off if it is
 * `0` or `false`.
 */
export function paintFor(stream: { readonly isTTY?: boolean }, environment: PaintEnvironment): Paint {
  const isOn = hasColour(stream, environment);
  const code = (on: number, off: number) => (text: string) =>
    isOn && text !== '' ? `\u001b[${on}m${text}\u001b[${off}m` : text;
  return {
    bold: code(1, 22),
    dim: code(2, 22),
    red: code(31, 39),
    green: code(32, 39),
    yellow: code(33, 39),
    blue: code(34, 39),
  };
}

function hasColour(stream: { readonly isTTY?: boolean }, environment: PaintEnvironment): boolean {
  const { NO_COLOR, FORCE_COLOR, TERM } = environment;
  if (NO_COLOR) return false;
  if (FORCE_COLOR) return FORCE_COLOR !== '0' && FORCE_COLOR !== 'false';
  return stream.isTTY === true && TERM !== 'dumb';
}
