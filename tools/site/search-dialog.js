// Runs in every page of the site, and fills TypeDoc's search dialog with results. TypeDoc still opens the dialog, and
// moves through the results with the arrow keys. Its own search stays idle, because it finds no index.
import { createSearch } from './search-ranking.js';

const element = (name, properties, ...children) => {
  const created = Object.assign(document.createElement(name), properties);
  created.append(...children);
  return created;
};

async function loadSearch() {
  const bytes = Uint8Array.from(atob(window.siteIndex), (character) => character.charCodeAt(0));
  const json = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('deflate'));
  return createSearch(await new Response(json).json());
}

function resultItem({ url, title, heading, place }, position) {
  const text = element(
    'span',
    { className: 'text' },
    heading ? `${title} › ${heading}` : title,
    element('span', { className: 'parent' }, place),
  );
  const link = element('a', { href: `${document.documentElement.dataset.base}${url}`, tabIndex: -1 }, text);
  // A link to a section of the open page loads no new page, so the dialog would stay in front of it.
  link.addEventListener('click', () => link.closest('dialog').dispatchEvent(new Event('cancel')));
  return element('li', { id: `search-result-${position}`, role: 'option', ariaSelected: 'false' }, link);
}

function connectDialog() {
  const [input, list, status] = ['input', 'results', 'status'].map((part) =>
    document.querySelector(`#tsd-search-${part}`),
  );
  // Most visits need no search, so the index is unpacked only for the first query.
  let loading;
  const showResults = async () => {
    loading ??= loadSearch();
    const search = await loading;
    const query = input.value.trim();
    const results = search(query);
    list.replaceChildren(...results.map(resultItem));
    list.dataset.query = query;
    input.setAttribute('aria-activedescendant', '');
    status.textContent = query !== '' && results.length === 0 ? `Nothing was found for “${query}”.` : '';
  };
  status.textContent = '';
  input.addEventListener('input', showResults);
  // TypeDoc opens only a result that the arrow keys have chosen.
  input.addEventListener('keydown', async ({ key, isComposing }) => {
    if (key !== 'Enter' || isComposing || input.getAttribute('aria-activedescendant')) return;
    await showResults();
    list.querySelector('a')?.click();
  });
  if (input.value !== '') showResults();
}

if (document.readyState === 'loading') document.addEventListener('DOMContentLoaded', connectDialog);
else connectDialog();
