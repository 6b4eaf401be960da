// Draws the diagrams of a page. Their source stays where scripts are off, and other pages do not load the library.
{
  const blocks = [...document.querySelectorAll('pre > code.mermaid')];
  const script = document.createElement('script');
  script.src = new URL('mermaid.js', document.currentScript.src);
  script.onload = async () => {
    window.mermaid.initialize({ startOnLoad: false, theme: 'neutral', sequence: { wrap: true, width: 160 } });
    for (const [i, block] of blocks.entries()) {
      for (const end of block.querySelectorAll('br')) end.replaceWith('\n');
      // A semicolon would end a statement.
      const { svg } = await window.mermaid.render(`diagram-${i}`, block.textContent.replaceAll(';', '#59;'));
      block.parentElement.outerHTML = `<figure class="diagram">${svg}</figure>`;
    }
  };
  if (blocks.length > 0) document.head.append(script);
}
