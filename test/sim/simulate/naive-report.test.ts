import { describe, expect, it } from 'vitest';
import { summarise } from '../../../src/report/terminal/summary.js';
import { paintFor } from '../../../src/report/text/paint.js';
import { type GeneratedPlanOptions, simulationReport } from '../../../src/sim/simulate/generated-plan.js';

const broadcast = (options: GeneratedPlanOptions) =>
  simulationReport({ protocol: 'naive', records: 60, disputed: 0.2, ...options });

describe('naive broadcast under attack', () => {
  it.each([4, 7])(
    'leaves the honest ones of %i banks with different roots if f equivocate',
    async (banks) => {
      const report = await broadcast({ banks, adversaries: ['equivocate'] });
      expect(report).toMatchObject({ agreement: false, resultRoot: '' });
      const text = summarise(report, 'Simulation', paintFor({}, {}), undefined, { command: 'simulate' }).join(
        '\n',
      );
      expect(text).toMatch(/no agreement.*The honest banks hold \d different tables/s);
      for (const { honest, resultRoot, bytesSent, bytesReceived } of report.perBank)
        if (honest) expect(text).toContain(resultRoot!.slice(0, 8));
        else expect([resultRoot, bytesSent]).toEqual([null, bytesReceived]);
    },
  );

  it.each(['silent', 'falsify', 'collude', 'dispute-storm'])(
    'agrees under %s, which treats all banks alike',
    async (name) => {
      expect((await broadcast({ adversaries: [name] })).agreement).toBe(true);
    },
  );

  it('agrees if no vote is close enough for equivocation to tip it, and says how to get one', async () => {
    const report = await broadcast({ disputed: 0, divergence: 0.2, adversaries: ['equivocate'] });
    expect(report.agreement).toBe(true);
    expect(report.perBank.find(({ honest }) => !honest)!.attack).toContain('--disputed');
  });

  it('does not hide a split behind a later epoch that agrees', async () => {
    const report = await broadcast({
      banks: 4,
      disputed: 0,
      epochs: 6,
      records: 40,
      divergence: 0.03,
      adversaries: ['equivocate'],
    });
    expect(report.agreement).toBe(false);
    expect(report.epochs).toBeLessThan(6);
  });

  it.each(['lying-leader', 'crash', 'forge-stats'])('refuses %s, which it does not model', async (name) => {
    await expect(broadcast({ adversaries: ['silent', name] })).rejects.toThrow(
      `names ${name}, which naive broadcast does not model`,
    );
  });
});
