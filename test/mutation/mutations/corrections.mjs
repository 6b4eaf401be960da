// @ts-check

const STANDING = 'report/model/standing.ts';

/**
 * Faults in the rules that decide which corrections a program may apply unattended. Each lets one overwrite news.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const corrections = [
  {
    name: 'one-mover-suffices',
    fault: 'calls a bank behind once one winner has left its value, although that bank may be Byzantine',
    file: STANDING,
    find: 'moved.length > faults',
    replace: 'moved.length > 0',
    campaign: 'corrections',
    attack: 'news meets a majority',
    alarm: /"turned" is behind/,
  },
  {
    name: 'sealed-value-is-behind',
    fault: 'calls a bank behind because its value was once sealed, although none of the winners held it',
    file: STANDING,
    find: 'winners.filter((bank) => earlier.includes(bank))',
    replace: 'earlier',
    campaign: 'corrections',
    attack: 'a returning bank turns the vote',
    alarm: /"news" is behind/,
  },
  {
    name: 'leader-follows',
    fault: 'takes a bank that has undone its own change for one that follows the others',
    file: STANDING,
    find: 'past.isBehind && this.#isSame(f, last.sealed, own)',
    replace: 'this.#isSame(f, last.sealed, own)',
    campaign: 'corrections',
    attack: 'news meets a majority',
    alarm: /"freed" is behind/,
  },
  {
    name: 'missed-epoch-ignored',
    fault: 'calls a bank behind although it may have followed the others and gone back while it was down',
    file: STANDING,
    find: 'gap.every(({ sealed }) => isOwnValue(sealed))',
    replace: 'true',
    campaign: 'corrections',
    attack: 'the bank misses an epoch',
    alarm: /"moved meanwhile" is behind/,
  },
  {
    name: 'abstainers-are-witnesses',
    fault: 'takes every bank for a holder of a value on which it may have abstained',
    file: STANDING,
    find: 'held: this.#withoutAbstentions(sealed)',
    replace: 'held: sealed',
    campaign: 'corrections',
    attack: 'a rule elects the value of few banks',
    alarm: /"optional moved" is behind/,
  },
  {
    name: 'one-field-suffices',
    fault: 'calls a bank behind in a row of which only one field lags',
    file: 'report/model/corrections.ts',
    find: 'unsafe.length === 0',
    replace: 'unsafe.length < pasts.length',
    campaign: 'corrections',
    attack: 'the fields of a row have different pasts',
    alarm: /"one field lags, and one is news" is behind/,
  },
  {
    name: 'mass-delete-is-behind',
    fault: 'lets a program delete all rows that the cut exports of other banks lack',
    file: 'report/model/correction-plan.ts',
    find: 'isMassDelete(whole) || isMassDelete(tally)',
    replace: 'false',
    campaign: 'corrections',
    attack: 'exports are cut short',
    alarm: /"gone 0" is behind/,
  },
];
