// `node examples/nostro.mjs 1` writes the first of three days of a nostro account, for docs/tutorials/match-a-nostro.md.
// `correspondent.sta` is that day's MT940 statement, and `ledger.csv` is our whole ledger as it was that evening. The
// data is generated, and the same in every run. An amount is in cents, and positive if the account receives it.
import { writeFileSync } from 'node:fs';

const ACCOUNT = 'DE02120300000000202051';
const DAYS = ['2025-09-01', '2025-09-02', '2025-09-03'];
const ORDINARY_PAYMENTS = 100;
const wanted = DAYS[Number(process.argv[2] ?? 1) - 1];
if (!wanted) throw new Error('the day must be 1, 2 or 3');

let seed = 1;
/** Returns a whole number below `limit`, from the MINSTD generator. */
function below(limit) {
  seed = (seed * 48_271) % 2_147_483_647;
  return seed % limit;
}

let day = DAYS[0];
let closing = 250_000_000;
let lastId = 0;
const statement = [];
const ledger = new Set();

/** Adds an entry to today's statement. */
function state(reference, cents, text) {
  statement.push({ reference, cents, text });
}

/** Adds a row to our ledger, and returns it. */
function book(reference, cents, text, batch = '') {
  const row = { id: `L${++lastId}`, date: day, reference, cents, text, batch };
  ledger.add(row);
  return row;
}

const euros = (cents) => (Math.abs(cents) / 100).toFixed(2);
const swiftAmount = (cents) => euros(cents).replace('.', ',');
const mark = (cents) => (cents < 0 ? 'D' : 'C');

/** Adds the payments that both book alike, writes the files if this is the wanted day, and begins the next day. */
function endDay() {
  for (let i = 0; i < ORDINARY_PAYMENTS; i++) {
    const cents = (below(2) === 0 ? -1 : 1) * (10_000 + below(5_000_000));
    const { reference, text } = book(`PAY${100_000 + 37 * lastId}`, cents, 'Customer payment');
    state(reference, cents, text);
  }
  const number = DAYS.indexOf(day) + 1;
  const swiftDay = day.slice(2).replaceAll('-', '');
  const balance = () => `${mark(closing)}${swiftDay}EUR${swiftAmount(closing)}`;
  const mt940 = [`:20:STMT${swiftDay}`, `:25:${ACCOUNT}`, `:28C:${number}/1`, `:60F:${balance()}`];
  for (const { reference, cents, text } of statement.splice(0)) {
    mt940.push(
      `:61:${swiftDay}${swiftDay.slice(2)}${mark(cents)}${swiftAmount(cents)}NTRF${reference}`,
      `:86:${text}`,
    );
    closing += cents;
  }
  mt940.push(`:62F:${balance()}`, '-');
  const csv = ['Entry,Value date,Reference,Batch,Debit,Credit,Narrative'];
  // The account is our asset, so the ledger debits what the statement credits.
  for (const { id, date, reference, batch, cents, text } of ledger)
    csv.push(
      [id, date, reference, batch, cents > 0 ? euros(cents) : '', cents < 0 ? euros(cents) : '', text].join(),
    );
  if (day === wanted) {
    writeFileSync('correspondent.sta', `${mt940.join('\n')}\n`);
    writeFileSync('ledger.csv', `${csv.join('\n')}\n`);
  }
  day = DAYS[number];
}

// Day 1: a payment in transit, swapped digits, a reference in free text, and three invoices paid as one.
book('PAY900001', -1_250_000, 'Sent after the cut-off');
const mistyped = book('PAY900112', -540_000, 'Supplier');
state('PAY900112', -450_000, 'Supplier');
book('INV-1001', 780_000, 'Invoice');
state('NONREF', 780_000, 'Thank you, INV-1001');
for (const part of [1, 2, 3]) book(`INV-200${part}`, -100_000 * part, 'Invoice', 'RUN7');
state('RUN7', -600_000, 'Payment run');
const rent = book('PAY900223', -9_000_000, 'Rent');
state('PAY900223', -9_000_000, 'Rent');
endDay();

// Day 2: the payment arrives and the amount is corrected. The rent is cancelled, and a booking is reversed.
state('PAY900001', -1_250_000, 'Customer payment');
mistyped.cents = -450_000;
ledger.delete(rent);
book('PAY900334', -75_000, 'Wrong account');
book('PAY900334', 75_000, 'Reversal');
endDay();

// Day 3: what only a person can decide.
book('PYA900445', 2_340_000, 'Miller Ltd');
state('PAY900445', 2_340_000, 'MILLER LIMITED');
book('INV-1002', 100_000, 'Invoice to Baker');
state('LOAN-77', 100_000, 'Instalment from Clark');
book('PAY900556', 3_000_000, 'Export proceeds');
state('PAY900556', 2_996_000, 'Less charges');
book('', -3000, 'Account fee');
book('', -1400, 'Postage');
state('NONREF', -4500, 'Fees for August');
endDay();
console.log(`correspondent.sta and ledger.csv are now those of ${wanted}.`);
