// `node test/formats/main.mjs`: runs record.ts against the build in `dist`, because real nodes load threads and pages from there.
import { importTestModule } from '../../tools/import-test-module.mjs';

await importTestModule('formats/record.ts');
