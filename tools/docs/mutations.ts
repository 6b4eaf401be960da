import { mutations } from '../../test/mutation/mutations.mjs';

const escaped = (text: string): string => text.replaceAll(/[|<]/g, '\\$&');

/** Returns docs/generated/mutations.md: the mutations, grouped by the campaign or the scripted attacks that must catch them. */
export function mutationsPage(): string {
  const campaigns = [...new Set(mutations.map(({ campaign }) => campaign))];
  const sections = campaigns.flatMap((campaign) => {
    const group = mutations.filter((mutation) => mutation.campaign === campaign);
    return [
      '',
      `## Caught by the ${'attack' in group[0]! ? 'scripted attacks' : 'campaign'} \`${campaign}\``,
      '',
      '| Mutation | The mutated code… | Guarantee or consequence |',
      '|---|---|---|',
      ...group.map(
        ({ name, fault, guarantee }) => `| \`${name}\` | ${escaped(fault)} | ${escaped(guarantee)} |`,
      ),
    ];
  });
  return [
    '# Mutations',
    '',
    `These ${mutations.length} deliberate faults are what [the mutation tests](../explanation/testing.md#mutation-tests) must catch.`,
    '`npm run mutation -- --only NAME` runs one, and prints the seed and the alarm that caught it.',
    ...sections,
    '',
  ].join('\n');
}
