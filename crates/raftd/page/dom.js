// The page's elements. Keys and values get into them only as text nodes, so nothing in them is ever markup.

/**
 * Returns an element of `index.html`.
 * @template {HTMLElement} [Type=HTMLElement]
 * @param {string} id
 * @param {new () => Type} [type]
 * @returns {Type}
 */
export function element(id, type) {
  const found = document.getElementById(id);
  if (!(found instanceof (type ?? HTMLElement))) throw new Error(`the page has no such element: ${id}`);
  return /** @type {Type} */ (found);
}

/** @param {string} tag @param {string} className @param {(Node | string)[]} children */
export function make(tag, className, ...children) {
  const made = document.createElement(tag);
  if (className) made.className = className;
  made.append(...children);
  return made;
}

/** @param {string} className @param {() => void} action @param {(Node | string)[]} children */
export function button(className, action, ...children) {
  const made = make('button', className, ...children);
  made.setAttribute('type', 'button');
  made.addEventListener('click', action);
  return made;
}

/** The first click of a double click may move another button under the pointer. The second one is not meant for that. */
export function ignoreStrayClicks() {
  /** @type {EventTarget | null} */
  let firstTarget = null;
  /** @param {MouseEvent} click */
  const check = (click) => {
    if (click.detail === 1) firstTarget = click.target;
    if (click.detail <= 1 || click.target === firstTarget) return;
    click.preventDefault();
    click.stopPropagation();
  };
  addEventListener('click', check, { capture: true });
}

/** Changes a text only if it differs, so that a selection in it survives. @param {Node} node @param {string} text */
export function setText(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

/** Makes `nodes` the children of `parent`. Those that stay keep their focus. @param {Element} parent @param {Element[]} nodes */
export function arrange(parent, nodes) {
  const wanted = new Set(nodes);
  for (const child of [...parent.children]) if (!wanted.has(child)) child.remove();
  for (const [i, node] of nodes.entries())
    if (parent.children[i] !== node) parent.insertBefore(node, parent.children[i] ?? null);
}
