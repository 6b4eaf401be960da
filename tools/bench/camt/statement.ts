// Generates a camt.053 statement for the benchmark of its reader.

const DAY = '<Dt>2026-01-02</Dt>';

const credit = (cents: number): string =>
  `<Amt Ccy="EUR">${(cents / 100).toFixed(2)}</Amt><CdtDbtInd>CRDT</CdtDbtInd>`;

const account = (number: number): string => `<Id><IBAN>DE00${String(number).padStart(18, '0')}</IBAN></Id>`;

const balance = (code: string, cents: number): string =>
  `<Bal><Tp><CdOrPrtry><Cd>${code}</Cd></CdOrPrtry></Tp>${credit(cents)}<Dt>${DAY}</Dt></Bal>`;

const party = (role: string, number: number): string =>
  `<${role}><Pty><Nm>Müller &amp; Sohn ${number}</Nm></Pty></${role}><${role}Acct>${account(number)}</${role}Acct>`;

const agent = (role: string): string =>
  `<${role}Agt><FinInstnId><BICFI>EXAMDEFFXXX</BICFI></FinInstnId></${role}Agt>`;

/** Returns a credit transfer with the details that banks usually give, in about 950 bytes. */
function entry(cents: number, index: number): string {
  return [
    `<Ntry>${credit(cents)}<Sts><Cd>BOOK</Cd></Sts><BookgDt>${DAY}</BookgDt><ValDt>${DAY}</ValDt>`,
    `<AcctSvcrRef>R${index}</AcctSvcrRef>`,
    '<BkTxCd><Domn><Cd>PMNT</Cd><Fmly><Cd>RCDT</Cd><SubFmlyCd>ESCT</SubFmlyCd></Fmly></Domn></BkTxCd>',
    `<NtryDtls><TxDtls><Refs><MsgId>M${index}</MsgId><EndToEndId>INV-${index}</EndToEndId></Refs>${credit(cents)}`,
    `<RltdPties>${party('Dbtr', index + 2)}${party('Cdtr', 1)}</RltdPties>`,
    `<RltdAgts>${agent('Dbtr')}${agent('Cdtr')}</RltdAgts>`,
    `<RmtInf><Ustrd>invoice ${index}, customer ${index + 2}</Ustrd></RmtInf></TxDtls></NtryDtls></Ntry>`,
  ].join('\n');
}

/** Returns the statement of one account with this many credit transfers, whose balances add up. */
export function camtStatement(entries: number): string {
  const amounts = Array.from({ length: entries }, (_, index) => 1 + ((7919 * index) % 900_000));
  const total = amounts.reduce((sum, cents) => sum + cents, 0);
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    '<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.08">',
    '<BkToCstmrStmt><GrpHdr><MsgId>1</MsgId></GrpHdr>',
    `<Stmt><Id>1</Id><Acct>${account(1)}</Acct>${balance('OPBD', 0)}${balance('CLBD', total)}`,
    ...amounts.map(entry),
    '</Stmt></BkToCstmrStmt></Document>',
  ].join('\n');
}
