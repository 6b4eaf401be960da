// Why the fast backend does not run reaches whoever reads a report.
import { describe, expect, it, vi } from 'vitest';
import { countingSuite } from '../../../src/consortium/signing/counting-suite.js';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import * as backends from '../../../src/crypto/bls/load.js';
import { nobleBls } from '../../../src/crypto/bls/noble.js';
import { reportPage } from '../../../src/report/html/report-page.js';
import { cryptographyOf } from '../../../src/report/model/dry-run-report.js';
import type { Report } from '../../../src/report/model/report.js';
import { summarise } from '../../../src/report/terminal/summary.js';
import { paintFor } from '../../../src/report/text/paint.js';
import { simulationReport } from '../../../src/sim/simulate/generated-plan.js';
import { memoisedSuite } from '../../../src/virtual/memoised-suite.js';
import { sampleReport } from '../../report/html/sample-report.js';

const fallback = 'blst does not load: no binary';

describe('the reason for the slower backend', () => {
  it('is preserved when the suite is wrapped', () => {
    const suite = defaultSuite({ ...nobleBls, fallback });
    const copied = countingSuite(memoisedSuite(suite), { signatures: 0, verifications: 0 });
    expect(cryptographyOf(copied)).toEqual({ bls: 'noble', fallback });
  });

  it('is absent if there was no fallback', () => {
    const copied = memoisedSuite(defaultSuite(nobleBls));
    expect(cryptographyOf(copied)).toEqual({ bls: 'noble' });
    expect('fallback' in copied.bls).toBe(false);
  });

  it('appears escaped on the report page, and only if there was a fallback', () => {
    const page = (report: Report) =>
      reportPage({
        title: 'a run',
        report,
        command: '',
        timeline: null,
        breaks: null,
        decided: null,
        notices: [],
        hasFiles: false,
      });
    const why = 'blst does not load: <b>no binary</b>';
    const shown = page(sampleReport({ cryptography: { bls: 'noble', fallback: why } }));
    expect(shown).toContain('blst does not load: &lt;b&gt;no binary');
    expect(page(sampleReport())).not.toContain('why not blst');
  });

  it('is in the report, and in what a terminal shows', async () => {
    const options = { banks: 4, records: 8, protocol: 'naive' } as const;
    expect((await simulationReport(options)).cryptography).toEqual({ bls: 'blst' });
    vi.spyOn(backends, 'loadBls').mockResolvedValue({ ...nobleBls, fallback });
    const report = await simulationReport(options);
    expect(report.cryptography.bls).toBe('noble');
    expect(report.cryptography.fallback).toMatch(/^blst does not load: /);
    // Naive broadcast, which this runs as it is fast, has no certificate.
    const lines = summarise({ ...report, certificateBytes: 145 }, 'a run', paintFor({}, {}), undefined, {
      verbose: true,
    });
    expect(lines.join(' ').replaceAll(/\s+/g, ' ')).toContain(
      'signatures by noble, since blst does not load',
    );
  });
});
