import { readFileSync } from 'node:fs';

interface LockEntry {
  readonly version: string;
  readonly license?: string;
  readonly dev?: boolean;
  readonly devOptional?: boolean;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

/** Returns the name of the package at a path of the lock file. The empty path is this package. */
const nameAt = (path: string): string => path.split('node_modules/').at(-1) || 'concordat';

/** Returns docs/generated/packages.md: every package that the lock file installs for a user. */
export function packagesPage(): string {
  const lock = JSON.parse(readFileSync('package-lock.json', 'utf8')) as {
    packages: Record<string, LockEntry>;
  };
  const installed = Object.entries(lock.packages).filter(([, { dev, devOptional }]) => !dev && !devOptional);
  // A package's own copy of a dependency takes precedence over the one at the top.
  const resolve = (user: string, name: string): string => {
    const own = `${user}/node_modules/${name}`;
    return own in lock.packages ? own : `node_modules/${name}`;
  };
  const rows = installed
    .filter(([path]) => path !== '')
    .map(([path, { version, license }]) => {
      const name = nameAt(path);
      const users = installed
        .filter(([, entry]) => name in { ...entry.dependencies, ...entry.optionalDependencies })
        .filter(([user]) => resolve(user, name) === path)
        .map(([user]) => `\`${nameAt(user)}\``);
      return `| \`${name}\` | ${version} | ${license ?? 'see the package'} | ${users.join(', ')} |`;
    });
  return [
    '# Installed packages',
    '',
    'These are [the dependencies](../reference/compatibility.md#dependencies) and all that they need. Only one binary of blst is installed on a machine.',
    '',
    '| Package | Version | Licence | Needed by |',
    '|---|---|---|---|',
    ...rows,
    '',
  ].join('\n');
}
