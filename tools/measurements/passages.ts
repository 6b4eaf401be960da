// The passages of the documents that `npm run measure` writes. Each stands between two comments.

export const COSTS_PAGE = 'docs/explanation/costs.md';
export const SIMULATOR_GUIDE = 'docs/guides/simulator.md';

const passagePattern = (name: string): RegExp =>
  new RegExp(`(?<=<!-- Written by \`npm run measure -- ${name}\`\\. -->\n).*?(?=<!-- End of )`, 's');

/**
 * Returns the passage of a section.
 * @throws if the page has none
 */
export function passageOf(page: string, name: string): string {
  const match = passagePattern(name).exec(page);
  if (!match) throw new Error(`the page has no passage that \`npm run measure -- ${name}\` writes`);
  return match[0].trim();
}

/**
 * Returns the page with the passage of a section replaced.
 * @throws if the page has none
 */
export function withPassage(page: string, name: string, passage: string): string {
  passageOf(page, name);
  return page.replace(passagePattern(name), () => `\n${passage}\n\n`);
}

/** Returns the comment that ends a passage, with the build and the machine that it was measured on. */
export const originComment = (origin: string): string => `<!-- Measured at ${origin}. -->`;

/** The passage that names the origins of all others. */
const ORIGINS = /(?<=<!-- Written by `npm run measure`\. -->\n).*?(?=<!-- End of )/s;

/** Returns the page with a passage that names each origin of these sections once. */
export function withOrigins(page: string, names: readonly string[]): string {
  const namesByOrigin = new Map<string, string[]>();
  for (const name of names) {
    const origin = /<!-- Measured at (.+)\. -->$/.exec(passageOf(page, name))![1]!;
    namesByOrigin.set(origin, [...(namesByOrigin.get(origin) ?? []), `\`${name}\``]);
  }
  const lines = Array.from(namesByOrigin, ([origin, sections]) =>
    namesByOrigin.size === 1
      ? `All tables were measured at ${origin}.`
      : `- At ${origin}: ${sections.join(', ')}.`,
  );
  return page.replace(ORIGINS, () => `\n${lines.join('\n')}\n\n`);
}
