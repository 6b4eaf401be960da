/** Whether this is `npm run test:long`. */
export const IS_LONG = process.env.npm_lifecycle_event === 'test:long';

/** How many cases a sweep has: in every run, and in the long one. */
export const sweep = (short: number, long: number): number => (IS_LONG ? long : short);
