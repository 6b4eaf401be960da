export const banks = ['bank-a', 'bank-b', 'bank-c', 'bank-d'];
export const schema = {
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: { id: { type: 'integer' }, city: { type: 'string' } },
};
export const password = 'correct horse battery';
