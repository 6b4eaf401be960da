#!/bin/sh
# `npm sbom --omit dev` leaves out a package that production needs, if a development package needs it too.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
echo '{ "name": "example", "version": "1.0.0" }' > package.json
npm() { npx --yes npm@11.19.1 "$@"; }
# Both pino and pgpass depend on split2.
npm install --silent --ignore-scripts --no-audit --no-fund pino@9.14.0
npm install --silent --ignore-scripts --no-audit --no-fund --save-dev pgpass@1.0.5
echo "npm $(npm --version) installs for production:"
npm ls --omit dev split2
npm sbom --sbom-format cyclonedx --omit dev > sbom.json
node - <<'END'
const names = require('./sbom.json').components.map(({ name }) => name);
console.log('The bill of materials lists', names.join(', '));
if (!names.includes('pino') || names.includes('split2')) process.exit(1);
END
