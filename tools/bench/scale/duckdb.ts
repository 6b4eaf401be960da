import { appendFileSync, existsSync, renameSync, writeFileSync } from 'node:fs';

async function query(sql: string): Promise<unknown[][]> {
  const { DuckDBInstance } = await import('@duckdb/node-api');
  const connection = await (await DuckDBInstance.create(':memory:', { threads: '1' })).connect();
  return (await connection.runAndReadAll(sql)).getRows();
}

const quoted = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/**
 * Writes a file of payments unless it exists. In the next epoch, every hundredth payment has a different
 * amount.
 */
export async function writePayments(file: string, records: number, isNext: boolean): Promise<void> {
  if (existsSync(file)) return;
  if (file.endsWith('.csv')) writeCsv(`${file}.part`, records, isNext);
  else
    await query(`COPY (
    SELECT 740000000000 + 97 * i AS payment,
      concat('Bergström & Kowalski Shipping ', 10000000 + m % 90000000, ' AG') AS beneficiary,
      concat('XX00CNCD', 1000000000000 + i, 1000000000000 + m) AS account,
      (10000000 + m % 80000000 + (${isNext} AND i % 100 = 0)::INT)::DECIMAL(12, 0) * 0.01 AS amount,
      ['EUR', 'USD', 'GBP'][1 + m % 3] AS currency,
      t::DATE AS valueDate,
      make_timestamptz(epoch_us(t)) AS bookedAt,
      m % 10 > 0 AS cleared
    FROM (SELECT range AS i, (i + 1) * 2654435761 % 4294967296 AS m, epoch_ms(1767571200000 + m) AS t FROM range(${records}))
  ) TO ${quoted(`${file}.part`)} (FORMAT parquet)`);
  renameSync(`${file}.part`, file);
}

/**
 * Writes the same payments as CSV by filling digits into row templates. DuckDB would take longer to write
 * them than to read them.
 */
function writeCsv(file: string, records: number, isNext: boolean): void {
  writeFileSync(file, 'payment,beneficiary,account,amount,currency,valueDate,bookedAt,cleared\n');
  const pattern = (day: string, currency: string, cleared: boolean): Buffer =>
    Buffer.from(
      `740000000000,Bergström & Kowalski Shipping 00000000 AG,XX00CNCD${'1000000000000'.repeat(2)},000000.00,${currency},${day},${day}T00:00:00.000Z,${cleared}\n`,
    );
  const patterns = Array.from({ length: 50 }, (_, i) =>
    new Date(Date.UTC(2026, 0, 5 + i)).toISOString().slice(0, 10),
  ).map((day) =>
    ['EUR', 'USD', 'GBP'].map((currency) => [false, true].map((cleared) => pattern(day, currency, cleared))),
  );
  const out = Buffer.alloc(2 ** 21);
  let at = 0;
  const put = (end: number, value: number): void => {
    for (let to = at + end, rest = value >>> 0; rest > 0; rest = (rest / 10) >>> 0)
      out[--to] = 0x30 + (rest % 10);
  };
  for (let i = 0; i < records; i++) {
    const m = Math.imul(i + 1, 2654435761) >>> 0;
    const row = patterns[Math.floor(m / 86_400_000)]![m % 3]![m % 10 > 0 ? 1 : 0]!;
    const cents = 10_000_000 + (m % 80_000_000) + Number(isNext && i % 100 === 0);
    out.set(row, at);
    put(7, (97 * i) / 100_000);
    put(12, (97 * i) % 100_000);
    put(52, 10_000_000 + (m % 90_000_000));
    put(77, i);
    put(90, m);
    put(97, cents / 100);
    put(100, cents % 100);
    put(129, (m % 86_400_000) / 3_600_000);
    put(132, (m % 3_600_000) / 60_000);
    put(135, (m % 60_000) / 1000);
    put(139, m % 1000);
    at += row.length;
    if (at < 2 ** 20 && i < records - 1) continue;
    appendFileSync(file, out.subarray(0, at));
    at = 0;
  }
}

/**
 * Has DuckDB read the file and compute one SHA-256 per row. It stores nothing, validates no CSV cell and
 * formats no timestamp.
 */
export async function yardstick(file: string, records: number): Promise<void> {
  const [table, time] = file.endsWith('.csv')
    ? [`read_csv(${quoted(file)}, header = true, all_varchar = true)`, 'bookedAt']
    : [`read_parquet(${quoted(file)})`, 'epoch_ms(bookedAt)'];
  const row = `concat_ws(',', payment, beneficiary, account, amount, currency, valueDate, ${time}, cleared)`;
  const [answer] = await query(`SELECT count(*), max(sha256(${row})) FROM ${table}`);
  if (Number(answer![0]) !== records) throw new Error('the table was not read completely');
}
