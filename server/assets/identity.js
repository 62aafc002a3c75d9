// @ts-check
// The user's identity and rights. The server checks each request anyway.
import { get, post, reasonOf } from "./api.js";
import { byId, h, name, update } from "./dom.js";

/** @typedef {{authentication: boolean, name?: string, session?: boolean, signIn?: string, rights?: string[]}} Identity */

/** @type {Identity | undefined} */
let user;

/** Returns the verified name of the user, if there is one. */
export const userName = () => user?.name;

/**
 * Reports whether the user may give orders for a component, a group or all.
 * @param {{group?: string, component?: string}} scope
 * @param {AbortSignal} signal
 */
export async function mayOrder(scope, signal) {
  return Boolean((await readIdentity(scope, signal)).rights?.includes("order"));
}

/**
 * Reads the identity, and shows it in the header.
 * @param {{group?: string, component?: string}} scope
 * @param {AbortSignal} signal
 */
export async function readIdentity(scope, signal) {
  user = /** @type {Identity} */ (await get("/v1/identity", scope, signal));
  update(byId("identity"), user.name && name(user.name),
    user.session && h("button", { type: "button", id: "sign-out" }, "Sign out"), !user.name && signInLink());
  return user;
}

/** Shows the way back after the credentials have expired. */
export const showSignIn = () => update(byId("identity"), signInLink());

const signInLink = () => user?.signIn &&
  h("a", { class: "button", href: `${user.signIn}?next=${encodeURIComponent("/" + location.search)}` }, "Sign in");

/** Ends the session, and reports whether it has ended. */
export async function signOut() {
  try {
    await post("/auth/logout", {});
  } catch (err) {
    byId("identity").append(h("span", { class: "bad", role: "alert" }, "Still signed in: ", reasonOf(err)));
    return false;
  }
  showSignIn();
  return true;
}
