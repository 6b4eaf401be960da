#!/bin/sh
# In the hour that New York has twice, croner's next run is before the time that it was asked about; in Zurich's it is not.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
echo '{}' > package.json
npm install --silent --ignore-scripts --no-audit --no-fund croner@9.1.0
node - <<'END'
const { Cron } = require('croner');
console.log('croner 9.1.0, node', process.version);
const isPast = (timezone, time) => {
  const next = new Cron('30 * * * *', { timezone }).nextRun(new Date(time));
  console.log(timezone, 'after', time, 'comes', next);
  return next < new Date(time);
};
if (!isPast('America/New_York', '2030-11-03T06:10Z') || isPast('Europe/Zurich', '2030-10-27T01:10Z')) process.exit(1);
END
