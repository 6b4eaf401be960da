#!/bin/sh
# croner 9.1.0 accepts two forms from Quartz, and runs both once a week: `?` becomes the weekday on which the program started,
# and the L of `FRIL` (the month's last Friday) is ignored. croner 11.2.0 runs them daily and monthly.
# Seen, as days between two runs: 7 and 7 under 9.1.0; 1 and 28 under 11.2.0.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
echo '{}' > package.json
npm install --silent --ignore-scripts --no-audit --no-fund croner9@npm:croner@9.1.0 croner11@npm:croner@11.2.0
node - <<'END'
const gaps = ['croner9', 'croner11'].flatMap((name) =>
  ['0 30 18 * * ?', '0 30 18 * * FRIL'].map((pattern) => {
    const { Cron } = require(name);
    const [first, second] = new Cron(pattern, { timezone: 'UTC' }).nextRuns(2, new Date('2027-02-10'));
    const days = (second - first) / 86_400_000;
    console.log(`${name}: "${pattern}" repeats after ${days} days`);
    return days;
  }),
);
if (gaps.join() !== '7,7,1,28') process.exit(1);
END
