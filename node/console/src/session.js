// The login: its beginning, renewal and end. The tokens are in a cookie that scripts can't read.
import { Store } from "./html.js";
import { connected, json, Problem, send } from "./http.js";
import { editors, mayLeave } from "./unsaved.js";

const SESSION = "/console/session";
export const RETRY_MS = 2000;

/** @type {Store<{ state: "unknown" | "in" | "out", why?: Problem }>} */
export const login = new Store({ state: "unknown" });
/** Whether the pages are in the document. */
export const isShown = new Store(false);

let [activeAt, timer] = [Date.now(), 0];
for (const input of ["keydown", "pointerdown", "wheel"]) addEventListener(input, () => (activeAt = Date.now()), { passive: true });
// A lost connection is watched more closely.
connected.listeners.add(() => connected.value || login.value.state === "out" || renewIn(RETRY_MS));

/**
 * The browser's tabs take turns, because a tenant may give refresh tokens no grace period.
 * @param {string} method
 * @param {unknown} [body]
 */
const ask = (method, body) => navigator.locks.request(SESSION, async () => json(await send(method, SESSION, body)));

/** @param {number} ms */
function renewIn(ms) {
  clearTimeout(timer);
  timer = setTimeout(renew, ms);
}

/** Tells the Host when the person was last active, and has it refresh the tokens. */
export async function renew() {
  try {
    const idle_ms = Math.min(Math.max(Date.now() - activeAt, 0), 2 ** 31);
    renewIn((await ask("PUT", { idle_ms })).renew_in_ms);
    if (login.value.state !== "in") login.set({ state: "in" });
  } catch (error) {
    if (error instanceof Problem && !error.passes && error.body.status !== 429) ended(error);
    else renewIn(RETRY_MS);
  }
}

/** @param {Problem} [why] */
export function ended(why) {
  clearTimeout(timer);
  if (login.value.state !== "out") login.set({ state: "out", why: login.value.state === "in" ? why : undefined });
}

/** @param {Record<string, string>} credentials */
export async function logIn(credentials) {
  const { address } = await ask("POST", credentials);
  if (!address) return renew();
  sessionStorage.setItem("return", location.hash);
  leave(address);
}

export async function logOut() {
  if (!mayLeave()) throw new Error("you are still logged in");
  const { address } = await ask("DELETE");
  editors.clear();
  ended();
  if (address) leave(address);
}

/** @param {string} address An identity provider's. */
function leave(address) {
  if (!/^https?:/.test(address)) throw new Error("the identity provider's address is not a web address");
  location.assign(address);
}
