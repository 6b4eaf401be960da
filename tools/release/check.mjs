// `node tools/release/check.mjs TAG OWNER/NAME`: refuses a release whose Git tag, repository or changelog disagrees with the
// package.json in the current folder, or whose README says that it is unpublished. Otherwise it prints the npm tag under which
// to publish, as an output of a workflow step.
import { readFileSync } from 'node:fs';

const [tag, repositoryName] = process.argv.slice(2);
const { version, repository } = JSON.parse(readFileSync('package.json', 'utf8'));
const headings = readFileSync('CHANGELOG.md', 'utf8').match(/^## .*/gm) ?? [];
const url = `git+https://github.com/${repositoryName}.git`;

const problems = [];
if (tag !== `v${version}`) problems.push(`The tag is ${tag}, but package.json has the version ${version}.`);
if (repository?.url !== url) problems.push(`Provenance needs "repository.url" in package.json to be ${url}.`);
if (headings[0] !== `## ${version}`)
  problems.push(`The first entry of CHANGELOG.md must be "## ${version}".`);
if (/not\s+on\s+npm\s+yet/i.test(readFileSync('README.md', 'utf8'))) {
  problems.push(
    'README.md becomes the page on npm. Replace "not on npm yet" and its commands with `npm install`.',
  );
}
if (problems.length > 0) {
  console.error(problems.join('\n'));
  process.exit(1);
}
// A prerelease must not become what a plain `npm install` gets.
console.log(`dist-tag=${version.includes('-') ? 'next' : 'latest'}`);
