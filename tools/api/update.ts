// `npm run api`: rewrites the API reports in api/ from the built package.
import { updateReports } from './report.js';

const changed = updateReports(process.cwd());
for (const file of changed) console.log(`updated ${file}`);
console.log(
  changed.length > 0 ? 'Review the changes with `git diff api`.' : 'The API reports are up to date.',
);
