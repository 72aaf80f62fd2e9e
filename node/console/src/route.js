// The address after `#`: a path, and the filters. All that a page shows follows from it.
import { Store } from "./html.js";
import { mayLeave } from "./unsaved.js";

/** @typedef {Record<string, string | number | undefined>} Params */

function read() {
  const url = new URL(`https://console/${location.hash.replace(/^#\/*/, "")}`);
  const decode = (/** @type {string} */ part) => new URLSearchParams(`part=${part}`).get("part") ?? "";
  return { path: url.pathname.slice(1).split("/").filter(Boolean).map(decode), params: Object.fromEntries(url.searchParams) };
}

export const route = new Store(read());
addEventListener("hashchange", (event) => {
  if (mayLeave()) route.set(read());
  else history.pushState(null, "", event.oldURL);
});

/** @param {string} name */
export const param = (name) => route.value.params[name] ?? "";

/**
 * Returns a link within the console. It stays in the tenant that is shown.
 * @param {string[]} path
 * @param {Params} params
 */
export function to(path, params = {}) {
  const given = Object.entries({ tenant: param("tenant"), ...params }).filter(([, value]) => value);
  const query = new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString();
  return `#/${path.map(encodeURIComponent).join("/")}${query && `?${query}`}`;
}

/**
 * Returns a link to the first page of this list, with some filters changed.
 * @param {Params} params
 */
export const here = (params) => to(route.value.path, { ...route.value.params, cursor: "", ...params });

/** @param {string} link */
export function go(link) {
  location.hash = link;
}

/**
 * Goes there, and leaves the present address out of the browser's history.
 * @param {string} link
 */
export function replace(link) {
  history.replaceState(null, "", link);
  route.set(read());
}

// Another page of the Host that needs the login sends the browser to `#/return/ADDRESS`, and gets it back once there is one.

/** Returns the page that waits for the login, or nothing. Only the pages that connect an account or confirm a call can. */
export function waitingPage() {
  const [name, encoded = ""] = route.value.path;
  if (name !== "return") return "";
  try {
    const address = atob(encoded.replaceAll("-", "+").replaceAll("_", "/"));
    return /^\/(connect|confirm)\/[\w-][\w.~-]*(\?|$)/.test(address) ? address : "";
  } catch {
    return "";
  }
}
