// Renders the page's Mermaid diagrams. Without scripts their source stays visible. Pages without diagrams do
// not load the library.
{
  const blocks = [...document.querySelectorAll('pre > code.mermaid')];
  const script = document.createElement('script');
  script.src = new URL('mermaid.js', document.currentScript.src);
  script.onload = async () => {
    // Mermaid measures its texts, which fails while TypeDoc hides the body until the navigation has loaded.
    window.app.showPage();
    window.mermaid.initialize({ startOnLoad: false, theme: 'neutral', sequence: { wrap: true, width: 160 } });
    for (const [i, block] of blocks.entries()) {
      for (const end of block.querySelectorAll('br')) end.replaceWith('\n');
      // A semicolon would end a statement.
      const { svg } = await window.mermaid.render(`diagram-${i}`, block.textContent.replaceAll(';', '#59;'));
      const figure = Object.assign(document.createElement('figure'), {
        className: 'diagram',
        tabIndex: 0,
        innerHTML: svg,
      });
      // A wide diagram scrolls instead of shrinking until its text is unreadable.
      const drawing = figure.querySelector('svg');
      drawing.style.minWidth = `${0.7 * drawing.viewBox.baseVal.width}px`;
      block.parentElement.replaceWith(figure);
    }
  };
  if (blocks.length > 0) document.head.append(script);
}

// Marks each table that is wider than the page. On a narrow screen, the style sheet stacks the cells of its rows, each
// with the title of its column.
{
  const tables = [...document.querySelectorAll('.tsd-typography table:has(thead)')];
  for (const table of tables) {
    const titles = [...table.tHead.rows[0].cells].map(({ textContent }) => textContent);
    for (const cell of table.querySelectorAll('td')) cell.dataset.title = titles[cell.cellIndex];
  }

  let measuredWidth;
  const markWideTables = () => {
    // A phone also reports a new size when scrolling hides its address bar.
    if (innerWidth === measuredWidth) return;
    measuredWidth = innerWidth;

    // TypeDoc hides the body until the navigation has loaded, and a hidden table has no width.
    const { display } = document.body.style;
    document.body.style.display = '';
    for (const table of tables) table.classList.remove('too-wide');
    const wide = tables.filter((table) => table.scrollWidth > table.clientWidth);
    for (const table of wide) table.classList.add('too-wide');
    document.body.style.display = display;
  };
  markWideTables();
  addEventListener('resize', markWideTables);
}

// Adds keyboard access where the theme needs a mouse: the menu on narrow screens, and blocks that scroll
// sideways.
{
  const [content, sidebar, trigger] = ['.col-content', '.col-sidebar', '#tsd-toolbar-menu-trigger'].map(
    (selector) => document.querySelector(selector),
  );
  content.role = 'main';
  Object.assign(sidebar, { role: 'complementary', tabIndex: -1 });
  for (const nav of sidebar.querySelectorAll('.site-menu nav')) nav.ariaLabel = 'Site';
  for (const box of content.querySelectorAll('table, pre')) box.tabIndex = 0;
  const mouse = (type) => trigger.dispatchEvent(new MouseEvent(type, { bubbles: true }));
  trigger.addEventListener('click', ({ detail }) => {
    if (detail > 0) return;
    for (const type of ['mousedown', 'mouseup']) mouse(type);
    sidebar.focus();
  });
  addEventListener('keydown', ({ key }) => {
    if (key !== 'Escape' || !document.documentElement.classList.contains('has-menu')) return;
    mouse('mousedown');
    trigger.focus();
  });
}
