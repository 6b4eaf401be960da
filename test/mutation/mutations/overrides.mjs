// @ts-check

/**
 * Faults in the choice of the override set. The attacks are in ../attacks/overrides.ts.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const overrides = [
  {
    name: 'overrides-unchecked',
    fault: 'attests a draft whatever its overrides',
    guarantee: 'no single bank decides which overrides apply',
    edits: [
      {
        file: 'protocol/proposal/draft-checks.ts',
        find: '!hasRightOverrides(context, draft)',
        replace: 'false',
      },
    ],
    campaign: 'overrides',
    attack: 'dropped',
    alarm: /^overrides:/,
  },
  {
    name: 'overrides-oldest-wins',
    fault: 'prefers the earlier version of the override set',
    guarantee: 'no single bank decides which overrides apply',
    edits: [
      { file: 'protocol/proposal/overrides.ts', find: 'b.number - a.number', replace: 'a.number - b.number' },
    ],
    campaign: 'overrides',
    attack: 'held back',
    alarm: /^overrides:/,
  },
  {
    name: 'overrides-any-version',
    fault: 'does not check a version against the chain',
    guarantee: 'no single bank decides which overrides apply',
    edits: [
      {
        file: 'protocol/proposal/overrides.ts',
        find: '!mayApply(manifest, chain, overrideSet.version)',
        replace: 'false',
      },
    ],
    campaign: 'overrides',
    attack: 'replayed',
    alarm: /^overrides:/,
  },
  {
    name: 'overrides-by-number',
    fault: 'accepts the next version number, whichever version it replaces',
    guarantee: 'no single bank decides which overrides apply',
    edits: [
      {
        file: 'protocol/config/override-set.ts',
        find: 'equalBytes(version.previous, last.digest)',
        replace: 'true',
      },
    ],
    campaign: 'overrides',
    attack: 'un-reversed by a fork',
    alarm: /^overrides:/,
  },
  {
    name: 'overrides-never-expire',
    fault: 'accepts an expired version',
    guarantee: 'no single bank decides which overrides apply',
    edits: [
      { file: 'protocol/config/override-set.ts', find: 'chain.epoch <= version.until', replace: 'true' },
    ],
    campaign: 'overrides',
    attack: 'offered after it has expired',
    alarm: /^overrides:/,
  },
  {
    name: 'overrides-f-signers',
    fault: 'accepts f signatures',
    guarantee: 'no single bank decides which overrides apply',
    edits: [{ file: 'protocol/config/override-set.ts', find: 'faults + 1', replace: 'faults' }],
    campaign: 'overrides',
    attack: 'signed by f',
    alarm: /^overrides:/,
  },
  {
    name: 'overrides-signer-twice',
    fault: 'counts a bank twice',
    guarantee: 'no single bank decides which overrides apply',
    edits: [{ file: 'protocol/config/override-set.ts', find: 'bank > (', replace: 'bank >= (' }],
    campaign: 'overrides',
    attack: 'signed twice by one',
    alarm: /^overrides:/,
  },
  {
    name: 'overrides-contents-unbound',
    fault: 'does not check overrides against their digest',
    guarantee: 'no single bank decides which overrides apply',
    edits: [
      {
        file: 'protocol/config/override-set.ts',
        find: '!equalBytes(contentsOf(salt, overrides), version.contents)',
        replace: 'false',
      },
    ],
    campaign: 'overrides',
    attack: 'another value',
    alarm: /^overrides:/,
  },
  {
    name: 'overrides-unbacked-input',
    fault: 'leads with an input that cannot show the version that it names',
    guarantee: 'no single bank decides which overrides apply',
    edits: [
      {
        file: 'protocol/proposal/proposer.ts',
        find: '!isValidOffer(this.context, commitment)',
        replace: 'false',
      },
    ],
    campaign: 'overrides',
    attack: 'an input names what it cannot show',
    alarm: /^overrides:/,
  },
  {
    name: 'overrides-chain-forgets',
    fault: 'forgets the last version in an epoch without one',
    guarantee: 'no single bank decides which overrides apply',
    edits: [
      {
        file: 'protocol/config/chain.ts',
        find: 'link.overrides ?? chain.overrides',
        replace: 'link.overrides',
      },
    ],
    campaign: 'overrides',
    attack: 'replayed after an epoch without any',
    alarm: /^overrides:/,
  },
];
