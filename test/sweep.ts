/** Whether this is `npm run test:long`. */
export const IS_LONG = process.env.npm_lifecycle_event === 'test:long';

/** Returns the number of cases in a sweep: `long` under `npm run test:long`, and `short` otherwise. */
export const sweep = (short: number, long: number): number => (IS_LONG ? long : short);
