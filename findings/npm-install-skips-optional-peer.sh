#!/usr/bin/env bash
# In a project with a lock file, `npm install NAME` succeeds and installs nothing if NAME is one of the project's optional peer
# dependencies. Without the lock file, the same command installs the package. Seen with npm 11.19.1.
# List such a package in `devDependencies` too.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
echo "npm $(npm --version)"
echo '{ "peerDependencies": { "saxes": "6.0.0" }, "peerDependenciesMeta": { "saxes": { "optional": true } } }' >package.json
npm install --no-audit --no-fund --silent

npm install --no-audit --no-fund saxes@6.0.0
test ! -d node_modules/saxes
echo 'With a lock file, saxes is not installed.'

rm package-lock.json
npm install --no-audit --no-fund saxes@6.0.0
test -d node_modules/saxes
echo 'Without one, it is.'
