// @ts-check
// The user's identity and rights. The server checks each request anyway.
import { get, post, reasonOf, signIn } from "./api.js";
import { byId, h, name, update } from "./dom.js";

/** @typedef {{authentication: boolean, name?: string, session?: boolean, expiresIn?: number, rights?: string[]}} Identity */

/** @type {Identity | undefined} */
let user;
let expiry = 0;

const end = () => signIn.dispatchEvent(new Event("end"));

// The server keeps no list of sessions, so the tabs tell each other of a sign-out.
const tabs = new BroadcastChannel("journald" + location.pathname);
tabs.addEventListener("message", end);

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
  if (user.authentication && !user.name) end(); // the browser has dropped the cookie
  signal.throwIfAborted();
  // A hidden tab asks nothing, and a server that is down refuses nothing.
  clearTimeout(expiry);
  if (user.expiresIn) expiry = setTimeout(end, user.expiresIn * 1000);
  update(byId("identity"), user.name && name(user.name), ...signOutControls(user));
  return user;
}

/**
 * A page can remove its session, but can't make the browser forget a token or a certificate.
 * @param {Identity} identity
 */
function signOutControls({ name: who, session }) {
  if (!who) return [];
  if (session) return [h("button", { type: "button", id: "sign-out" }, "Sign out")];
  return [h("button", { type: "button", popovertarget: "sign-out-help" }, "Sign out…"),
    h("p", { id: "sign-out-help", class: "card", popover: true },
      `The browser keeps sending your ${who.startsWith("certificate:") ? "certificate" : "token"} while it runs. `,
      "To sign out, close all of its windows and quit it.")];
}

/** Ends the session in all tabs. */
export async function signOut() {
  try {
    await post("/auth/logout", {});
  } catch (err) {
    byId("identity").append(h("span", { class: "bad", role: "alert" }, "Still signed in: ", reasonOf(err)));
    return;
  }
  tabs.postMessage("signed out");
  end();
}
