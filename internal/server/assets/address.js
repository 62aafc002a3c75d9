// @ts-check
// The state of the page is in the address, so that a link shows the same.
// All addresses are relative, since a proxy may show the page below a path.

const names = /** @type {const} */ (["view", "group", "component", "record", "q", "state", "at", "from", "to", "lanes", "zone"]);

/** @typedef {Partial<Record<typeof names[number], string>>} Place */

/** @returns {Place} */
export function place() {
  const query = new URLSearchParams(location.search);
  /** @type {Place} */
  const found = {};
  for (const name of names) {
    const value = query.get(name);
    if (value) found[name] = value;
  }
  return found;
}

/**
 * Returns the address of a place. It keeps the zone, unless the place has that member.
 * @param {Place} to
 */
export function link(to) {
  const query = new URLSearchParams();
  to = { zone: place().zone, ...to };
  for (const name of names) if (to[name]) query.set(name, /** @type {string} */ (to[name]));
  return query.size ? "./?" + query : "./";
}

/**
 * Returns the address of a component's page, at the moment that is shown.
 * @param {string} group
 * @param {string} component
 */
export const componentLink = (group, component) => {
  const { at, from, to } = place();
  return link({ group, component, at, from, to });
};

/** @param {number} record */
export const recordLink = (record) => link({ record: String(record), at: place().at });

/**
 * Returns the address of this view at another moment, or now.
 * @param {string} [at]
 */
export const momentLink = (at) => link({ ...place(), record: undefined, at });

/**
 * Shows another address without loading the page again.
 * @param {string} address
 */
export function go(address) {
  if (address !== "./" + location.search) history.pushState(null, "", address);
  dispatchEvent(new PopStateEvent("popstate"));
}
