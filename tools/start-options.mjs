/** The options with which `npm start` runs `concordat reconcile`. Its test uses them too. */
export const START_OPTIONS = [
  ['--schema', 'examples/bank-branches/schema.json'],
  ['--adversary', 'bank-4=falsify'],
  '--compress',
  ['--seed', '1'],
  ['--out', 'out'],
].flat();
