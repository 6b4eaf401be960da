import { MUTATIONS_BY_SUBJECT, mutations } from '../../test/mutation/mutations.mjs';

const escaped = (text: string): string => text.replaceAll(/[|<]/g, '\\$&');

/** Returns docs/generated/mutations.md: the mutations, grouped by the guarantee or the feature whose rules they break. */
export function mutationsPage(): string {
  const sections = Object.entries(MUTATIONS_BY_SUBJECT).flatMap(([subject, group]) => [
    '',
    `## ${subject}`,
    '',
    '| Mutation | The mutated code… | Caught by |',
    '|---|---|---|',
    ...group.map((mutation) => {
      const catcher = `${'attack' in mutation ? 'attacks' : 'campaign'} \`${mutation.campaign}\``;
      return `| \`${mutation.name}\` | ${escaped(mutation.fault)} | ${catcher} |`;
    }),
  ]);
  return [
    '# Mutations',
    '',
    `These ${mutations.length} deliberate faults are what [the mutation tests](../explanation/testing.md#mutation-tests) must catch. Each breaks one rule on which safety or privacy rests, or removes one check of a recovery.`,
    '`npm run mutation -- --only NAME` runs one, and prints the seed and the alarm that caught it.',
    ...sections,
    '',
  ].join('\n');
}
