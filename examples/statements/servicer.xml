<?xml version="1.0" encoding="UTF-8"?>
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.08">
  <BkToCstmrStmt>
    <GrpHdr><MsgId>YEAR-END</MsgId><CreDtTm>2026-01-02T18:00:00+03:00</CreDtTm></GrpHdr>
    <Stmt>
      <Id>1</Id><CreDtTm>2026-01-02T18:00:00+03:00</CreDtTm>
      <Acct><Id><Othr><Id>0000123456</Id></Othr></Id><Ccy>KWD</Ccy></Acct>
      <Bal><Tp><CdOrPrtry><Cd>OPBD</Cd></CdOrPrtry></Tp><Amt Ccy="KWD">100</Amt><CdtDbtInd>DBIT</CdtDbtInd><Dt><Dt>2025-12-30</Dt></Dt></Bal>
      <Bal><Tp><CdOrPrtry><Cd>CLBD</Cd></CdOrPrtry></Tp><Amt Ccy="KWD">1099.568</Amt><CdtDbtInd>CRDT</CdtDbtInd><Dt><Dt>2026-01-02</Dt></Dt></Bal>
      <TxsSummry><TtlNtries><NbOfNtries>5</NbOfNtries></TtlNtries><TtlDbtNtries><Sum>35</Sum></TtlDbtNtries></TxsSummry>
      <Ntry>
        <Amt Ccy="KWD">1234.567</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts><Cd>BOOK</Cd></Sts>
        <BookgDt><DtTm>2025-12-31T00:30:00+03:00</DtTm></BookgDt><ValDt><Dt>2026-01-02</Dt></ValDt>
        <AcctSvcrRef>0000000000000007</AcctSvcrRef><BkTxCd><Prtry><Cd>NTRF</Cd></Prtry></BkTxCd>
        <NtryDtls><TxDtls>
          <Refs><EndToEndId>INV-1</EndToEndId></Refs>
          <RltdPties><Dbtr><Pty><Nm>Harbour Tools &amp; Sons</Nm></Pty></Dbtr></RltdPties>
          <RmtInf><Ustrd>invoice 1,</Ustrd><Ustrd>paid in full</Ustrd></RmtInf>
        </TxDtls></NtryDtls>
      </Ntry>
      <Ntry>
        <Amt Ccy="KWD">34.5</Amt><CdtDbtInd>DBIT</CdtDbtInd><RvslInd>true</RvslInd><Sts><Cd>BOOK</Cd></Sts>
        <BookgDt><DtTm>2026-01-02T00:30:00+03:00</DtTm></BookgDt><ValDt><Dt>2025-12-31</Dt></ValDt>
        <AcctSvcrRef>1E5</AcctSvcrRef><BkTxCd><Prtry><Cd>NRTI</Cd></Prtry></BkTxCd>
      </Ntry>
      <Ntry>
        <Amt Ccy="KWD">0.001</Amt><CdtDbtInd>CRDT</CdtDbtInd><RvslInd>true</RvslInd><Sts><Cd>BOOK</Cd></Sts>
        <BookgDt><DtTm>2026-01-02T00:30:00+03:00</DtTm></BookgDt><ValDt><Dt>2026-01-02</Dt></ValDt>
        <BkTxCd><Prtry><Cd>NCHG</Cd></Prtry></BkTxCd>
      </Ntry>
      <Ntry>
        <Amt Ccy="KWD">0.25</Amt><CdtDbtInd>DBIT</CdtDbtInd><Sts><Cd>BOOK</Cd></Sts>
        <BookgDt><DtTm>2026-01-02T00:30:00+03:00</DtTm></BookgDt><ValDt><Dt>2026-01-02</Dt></ValDt>
        <BkTxCd><Prtry><Cd>NCHG</Cd></Prtry></BkTxCd>
      </Ntry>
      <Ntry>
        <Amt Ccy="KWD">0.25</Amt><CdtDbtInd>DBIT</CdtDbtInd><Sts><Cd>BOOK</Cd></Sts>
        <BookgDt><DtTm>2026-01-02T00:30:00+03:00</DtTm></BookgDt><ValDt><Dt>2026-01-02</Dt></ValDt>
        <BkTxCd><Prtry><Cd>NCHG</Cd></Prtry></BkTxCd>
      </Ntry>
    </Stmt>
  </BkToCstmrStmt>
</Document>
