// The page's elements, and how markup gets into them.

/** @import {Markup} from '#text/markup' */

/**
 * Returns an element of `index.html`.
 * @template {Element} [Type=HTMLElement]
 * @param {string} id
 * @param {new () => Type} [type]
 * @returns {Type}
 */
export function element(id, type) {
  const found = /** @type {Element | null} */ (document.getElementById(id));
  if (!(found instanceof (type ?? Element))) throw new Error(`the page has no such element: ${id}`);
  return /** @type {Type} */ (found);
}

/** Returns the value of an attribute at an event's target or around it. @param {Event} event @param {string} name */
export const attributeAt = ({ target }, name) =>
  (target instanceof Element ? target.closest(`[${name}]`)?.getAttribute(name) : undefined) ?? undefined;

/** The second half of a double click would hit the button that has replaced the first. @param {MouseEvent} event */
export const isRepeated = ({ detail }) => detail === 2;

/** @type {WeakMap<Element, string>} */
const shown = new WeakMap();

/**
 * Shows markup in an element. Its nodes are changed in place, so that focus and clicks survive.
 * @param {string} id
 * @param {Markup} markup
 */
export function show(id, { source }) {
  const parent = element(id);
  if (shown.get(parent) === source) return;
  shown.set(parent, source);
  // A copy of the parent parses HTML as HTML and SVG as SVG.
  const model = /** @type {Element} */ (parent.cloneNode(false));
  model.innerHTML = source;
  patchChildren(parent, model);
}

/** @param {Node} parent @param {Node} model */
function patchChildren(parent, model) {
  const [present, wanted] = [[...parent.childNodes], [...model.childNodes]];
  for (const node of present.slice(wanted.length)) node.remove();
  for (const [i, node] of wanted.entries()) {
    const old = present[i];
    if (!old) parent.appendChild(node);
    else if (old.nodeName !== node.nodeName) old.replaceWith(node);
    else if (old instanceof Element && node instanceof Element) patchElement(old, node);
    else if (old.nodeValue !== node.nodeValue) old.nodeValue = node.nodeValue;
  }
}

/** @param {Element} old @param {Element} model */
function patchElement(old, model) {
  for (const name of old.getAttributeNames()) if (!model.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of model.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  patchChildren(old, model);
}

const pen = document.createElement('canvas').getContext('2d');
const typeface = getComputedStyle(document.body).fontFamily;

/** @param {string} text @param {string} font style and size, as in CSS */
export function widthOf(text, font) {
  if (!pen) return text.length * 8;
  pen.font = `${font} ${typeface}`;
  return pen.measureText(text).width;
}
