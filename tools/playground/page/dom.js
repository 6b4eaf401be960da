/** Returns the first element that matches a selector. */
export const $ = (selector) => document.querySelector(selector);

/** Creates an element. Strings among the children become text nodes, never markup. */
export function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

/** Sets only the properties that differ, which avoids a needless layout. */
export function update(node, properties) {
  for (const [name, value] of Object.entries(properties)) if (node[name] !== value) node[name] = value;
}
