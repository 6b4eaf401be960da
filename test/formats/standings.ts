// The fixture `standings.zip` has four nodes whose results store the past of their breaks.

/** The banks of the fixture. Only the first has breaks. */
export const STANDING_BANKS = ['first', 'second', 'third', 'fourth'];

/** The number of recorded epochs. */
export const STANDING_EPOCHS = 3;

/** Returns a bank's rows. In epoch 1 the first bank misses a change of account 1, and alone changes account 2. */
export function standingRows(bank: string, epoch: number): Record<string, string>[] {
  const isFirst = bank === STANDING_BANKS[0];
  return [
    { account: '1', balance: epoch > 0 && !isFirst ? '13.00' : '12.50' },
    { account: '2', balance: epoch > 0 && isFirst ? '8.00' : '7.00' },
  ];
}
