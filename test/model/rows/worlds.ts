// The schemas of the model of a disputed row. Each pairs rules whose results an attacker could combine.

import type { RowWorld } from './search.js';

const VOTE = { type: 'integer' };
const ABSTAINS = { type: 'integer', optional: true, empty: 'abstain' };
const MEDIAN = { ...VOTE, resolve: 'median' };
const MEAN = { ...VOTE, resolve: 'trimmed-mean' };
const LATEST = { ...VOTE, resolve: { latest: 'day' } };
const AUTHORITY = { resolve: { authority: ['b0'] } };
const TIED = { resolve: { with: 'a' } };

const TWO = [1n, 2n];
const THREE = [1n, 3n, 5n];
const TWO_OR_EMPTY = [1n, 2n, null];

export const ROW_WORLDS: Readonly<Record<string, RowWorld>> = {
  'two votes': { fields: { a: VOTE, b: VOTE }, domains: [THREE, THREE], mostBanks: 7 },
  'three votes': { fields: { a: VOTE, b: VOTE, c: VOTE }, domains: [TWO, TWO, TWO], mostBanks: 7 },
  'votes with abstentions': {
    fields: { a: ABSTAINS, b: ABSTAINS },
    domains: [TWO_OR_EMPTY, TWO_OR_EMPTY],
    mostBanks: 7,
  },
  'a tolerance and a vote': {
    fields: { a: { ...VOTE, tolerance: '2' }, b: VOTE },
    domains: [[1n, 2n, 3n, 5n], TWO],
    mostBanks: 7,
  },
  'a median and a vote': { fields: { a: MEDIAN, b: VOTE }, domains: [THREE, TWO], mostBanks: 7 },
  'a median with abstentions': {
    fields: { a: { ...ABSTAINS, resolve: 'median' }, b: ABSTAINS },
    domains: [[...THREE, null], TWO_OR_EMPTY],
    mostBanks: 5,
  },
  'a mean with a tolerance': {
    fields: { a: { ...MEAN, tolerance: '1' }, b: VOTE },
    domains: [[1n, 2n, 5n, 9n], TWO],
    mostBanks: 7,
  },
  'a median, a mean and a vote': {
    fields: { a: MEDIAN, b: MEAN, c: VOTE },
    domains: [THREE, [1n, 5n], TWO],
    mostBanks: 5,
  },
  'a latest value and a vote': {
    fields: { a: LATEST, b: VOTE, day: VOTE },
    domains: [TWO, TWO, TWO],
    mostBanks: 7,
  },
  'two latest values': {
    fields: { a: LATEST, b: LATEST, day: VOTE },
    domains: [TWO, TWO, TWO],
    mostBanks: 7,
  },
  'a group and a vote': {
    fields: { a: VOTE, b: { ...VOTE, ...TIED }, c: VOTE },
    domains: [TWO, TWO, TWO],
    mostBanks: 7,
  },
  'a group with abstentions': {
    fields: { a: ABSTAINS, b: { ...ABSTAINS, ...TIED }, c: { ...ABSTAINS, ...TIED } },
    domains: [[1n, null], TWO_OR_EMPTY, [1n, null]],
    mostBanks: 5,
  },
  'a group without its first field': {
    fields: { a: ABSTAINS, b: { ...ABSTAINS, ...TIED }, c: { ...VOTE, ...TIED }, d: ABSTAINS },
    domains: [[null], [1n, null], TWO, [1n, null]],
    mostBanks: 7,
  },
  "a median's group and a vote": {
    fields: { a: MEDIAN, b: { ...ABSTAINS, ...TIED }, c: VOTE },
    domains: [THREE, [1n, null], TWO],
    mostBanks: 5,
  },
  'an authority and a vote': {
    fields: { a: { ...VOTE, ...AUTHORITY }, b: VOTE },
    domains: [TWO, TWO],
    mostBanks: 7,
  },
  'an authority and a median': {
    fields: { a: { ...ABSTAINS, ...AUTHORITY }, b: MEDIAN },
    domains: [TWO_OR_EMPTY, THREE],
    mostBanks: 5,
  },
  'a function, a vote and a median': {
    fields: { a: VOTE, b: VOTE, c: MEDIAN },
    domains: [TWO, TWO, THREE],
    given: 1n,
    mostBanks: 5,
  },
};
