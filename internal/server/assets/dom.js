// @ts-check
// Builds and updates the elements of the page. Text from the server is only
// ever set as text, never as HTML.

/** @typedef {Node | string | number | false | null | undefined} Child */

// On small screens the style sheet makes blocks of tables, which would take
// their roles from screen readers.
/** @type {Record<string, string>} */
const roles = { table: "table", thead: "rowgroup", tbody: "rowgroup", tr: "row", td: "cell" };

/**
 * Returns a new element. An attribute that is false, null or undefined is left
 * out, and one that is true is empty, except that ARIA needs the word "true".
 * @param {string} tag
 * @param {Record<string, unknown>} [attributes]
 * @param {...(Child | Child[])} children
 * @returns {HTMLElement}
 */
export function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  const role = tag === "th" ? (attributes.scope === "row" ? "rowheader" : "columnheader") : roles[tag];
  if (role) element.setAttribute("role", role);
  for (const [name, value] of Object.entries(attributes)) {
    if (value === false || value === null || value === undefined) continue;
    element.setAttribute(name, value === true && !name.startsWith("aria-") ? "" : String(value));
  }
  for (const child of children.flat()) {
    if (child === false || child === null || child === undefined || child === "") continue;
    element.append(child instanceof Node ? child : String(child));
  }
  return element;
}

/**
 * Returns a name from the journal, isolated so that its writing direction does
 * not change the text around it.
 * @param {string} text
 */
export const name = (text) => h("bdi", {}, printable(text));

/**
 * Escapes the characters that would break a line, hide, or reverse other text.
 * @param {string} text
 */
export const printable = (text) => text.replace(/[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu,
  (c) => ({ "\n": "\\n", "\r": "\\r", "\t": "\\t" })[c] ?? "\\u" + c.charCodeAt(0).toString(16).padStart(4, "0"));

/** @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {string[]} columns */
export const tableHead = (columns) => h("thead", {}, h("tr", {}, columns.map((text) => h("th", { scope: "col" }, text))));

/**
 * Returns a row whose first cell is its header. The others carry the name of
 * their column, for narrow screens.
 * @param {string[]} columns
 * @param {string | number} key
 * @param {(Child | Child[])[]} cells
 */
export const tableRow = (columns, key, [first, ...others]) => h("tr", { "data-key": key },
  h("th", { scope: "row" }, first), columns.slice(1).map((label, i) => h("td", { "data-label": label }, others[i])));

/**
 * @param {string[]} columns
 * @param {[key: string | number, ...cells: (Child | Child[])[]][]} rows
 */
export const table = (columns, rows) =>
  h("table", {}, tableHead(columns), h("tbody", {}, rows.map(([key, ...cells]) => tableRow(columns, key, cells))));

/**
 * @param {string} title
 * @param {...(Child | Child[])} content
 */
export const card = (title, ...content) =>
  h("section", { class: "card", "data-key": title, "aria-label": title }, h("h2", {}, title), ...content);

/**
 * Returns an item of a description list.
 * @param {string} title
 * @param {...(Child | Child[])} value
 */
export const fact = (title, ...value) => h("div", {}, h("dt", {}, title), h("dd", {}, ...value));

/**
 * @param {number} n
 * @param {string} noun
 */
export const plural = (n, noun) => `${n.toLocaleString("en")} ${noun}${n === 1 ? "" : "s"}`;

/**
 * Gives an element new children. Those that stay are changed in place, so that
 * the focus and the scroll position stay too. An element keeps its identity by
 * its data-key.
 * @param {Element} element
 * @param {...Child} children
 */
export function update(element, ...children) {
  const wanted = document.createElement(element.nodeName);
  for (const child of children) if (child || child === 0) wanted.append(child instanceof Node ? child : String(child));
  changeChildren(element, wanted);
}

/** @param {Node | null} node */
const keyOf = (node) => (node instanceof HTMLElement ? node.dataset.key : undefined);

/**
 * @param {Element} element
 * @param {Element} wanted
 */
function changeChildren(element, wanted) {
  const next = [...wanted.childNodes];
  const keys = new Set(next.map(keyOf));
  /** @type {Map<string, Node>} */
  const kept = new Map();
  for (const child of [...element.childNodes]) {
    const key = keyOf(child);
    if (key === undefined) continue;
    if (keys.has(key)) kept.set(key, child);
    else child.remove();
  }
  let at = element.firstChild;
  for (const want of next) {
    const key = keyOf(want);
    const have = key === undefined ? (keyOf(at) === undefined ? at : null) : (kept.get(key) ?? null);
    if (!have || have.nodeName !== want.nodeName) {
      element.insertBefore(want, at);
      continue;
    }
    if (have === at) at = at.nextSibling;
    else element.insertBefore(have, at);
    change(have, want);
  }
  while (at) {
    const after = at.nextSibling;
    at.remove();
    at = after;
  }
}

/**
 * @param {Node} node
 * @param {Node} want
 */
function change(node, want) {
  if (!(node instanceof Element) || !(want instanceof Element)) {
    if (node.nodeValue !== want.nodeValue) node.nodeValue = want.nodeValue;
    return;
  }
  if (node.hasAttribute("data-own")) return; // a script draws its content
  for (const { name } of [...node.attributes]) {
    if (name !== "style" && !want.hasAttribute(name)) node.removeAttribute(name);
  }
  for (const { name, value } of want.attributes) {
    if (node.getAttribute(name) !== value) node.setAttribute(name, value);
  }
  changeChildren(node, want);
}
