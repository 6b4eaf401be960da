import { expect, vi } from 'vitest';

/**
 * Runs a program of tools/ in this process, where the sources are already loaded, and returns its output. It must succeed.
 * @param load imports the program, which runs only at its first import
 */
export async function printedBy(load: () => Promise<unknown>, args: readonly string[]): Promise<string> {
  const { argv } = process;
  const log = vi.spyOn(console, 'log').mockImplementation(() => {});
  process.argv = [...argv.slice(0, 2), ...args];
  try {
    await load();
    const output = log.mock.calls.map((words) => `${words.join(' ')}\n`).join('');
    expect(process.exitCode ?? 0, output).toBe(0);
    return output;
  } finally {
    process.argv = argv;
    process.exitCode = undefined;
    log.mockRestore();
  }
}
