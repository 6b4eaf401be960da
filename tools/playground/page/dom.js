/** The first element that a selector finds. */
export const $ = (selector) => document.querySelector(selector);

/** A new element. Text stays text. */
export function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

/** Sets properties, and spares the page a layout where they are so already. */
export function update(node, properties) {
  for (const [name, value] of Object.entries(properties)) if (node[name] !== value) node[name] = value;
}
