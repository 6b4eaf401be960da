/** Whether vitest was started with `--mode long`, in which tests that sample their cases draw many more. */
export const IS_LONG = process.env.CONCORDAT_TEST_MODE === 'long';

/** Returns the number of cases in a sweep: `long` under `--mode long`, and `short` otherwise. */
export const sweep = (short: number, long: number): number => (IS_LONG ? long : short);
