// @ts-check

const OFFERED = /^the file is offered$/;
const ROW_LOADER = 'sources/table/row-loader.ts';

/**
 * Faults in the rules that decide for which rows a bank may claim a placeholder. Most make it vote against rows that it has lost.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const unreadableRows = [
  {
    name: 'keyless-row-dropped',
    fault: 'offers a table without its rows that have no valid key or a wrong number of cells',
    file: 'data/records/unreadable.ts',
    find: 'skippedRows === unreadable.length',
    replace: 'unreadable.length > 0',
    campaign: 'unreadable-rows',
    attack: 'a key cannot be read',
    alarm: OFFERED,
  },
  {
    name: 'unreadable-rows-unlimited',
    fault: 'offers more unreadable rows than the manifest allows, although a whole column may be misread',
    file: 'data/records/unreadable.ts',
    find: 'skippedRows <= limit',
    replace: 'limit > 0',
    campaign: 'unreadable-rows',
    attack: 'a file has more bad rows than the limit',
    alarm: OFFERED,
  },
  {
    name: 'joined-rows-qualify',
    fault: 'claims one placeholder for several rows that stray quotes have joined',
    file: ROW_LOADER,
    find: 'if (spansLines) return null;',
    replace: '',
    campaign: 'unreadable-rows',
    attack: 'stray quotes join three rows',
    alarm: OFFERED,
  },
  {
    name: 'short-line-qualifies',
    fault: 'claims a placeholder for a line of fixed width that ends too early',
    file: ROW_LOADER,
    find: 'missing.includes(column)',
    replace: 'false',
    campaign: 'unreadable-rows',
    attack: 'a line of fixed width ends within a number',
    alarm: OFFERED,
  },
  {
    name: 'cut-row-qualifies',
    fault: 'claims a placeholder for the row within which a file was cut',
    file: 'sources/table/table-loader.ts',
    find: 'line !== cutLine',
    replace: 'true',
    campaign: 'unreadable-rows',
    attack: 'a file is cut within its last row',
    alarm: OFFERED,
  },
  {
    name: 'repeated-key-qualifies',
    fault: "claims a placeholder for a program's row although another row has its key",
    file: 'data/records/unreadable-objects.ts',
    find: 'searchKey(dataset.store, dataset.rows, digest) >= 0',
    replace: 'false',
    campaign: 'unreadable-rows',
    attack: "a program's bad row has the key of a good one",
    alarm: /^the rows are offered$/,
  },
  {
    name: 'numbered-row-qualifies',
    fault: 'claims a placeholder for a row whose key depends on how equal rows are numbered',
    file: ROW_LOADER,
    find: 'if (values) numberer.add(line, values);',
    replace:
      'if (values && first) this.#noteUnreadable({ line, cells: [] }, values.with(this.header.numbered, 1n), [first]); else if (values) numberer.add(line, values);',
    campaign: 'unreadable-rows',
    attack: 'a bad row would have to be numbered',
    alarm: OFFERED,
  },
  {
    name: 'placeholder-outlives-term',
    fault: 'keeps claiming a placeholder under a successor that allows none',
    file: 'node/records/unreadable-limit.ts',
    find: 'parameters?.maxUnreadableRows ?? 0',
    replace: '1',
    campaign: 'unreadable-rows',
    attack: 'bad rows outlast changes',
    alarm: /^an honest bank is accused/,
  },
];
