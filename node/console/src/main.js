// Starts the console: the login or the frame, the dialog, and the state of the connection.

import { Frame } from "./frame.js";
import { html, useStore } from "./html.js";
import { connected } from "./http.js";
import { loadMe } from "./me.js";
import { LoginPage, linked, ReplaceLogin } from "./pages/login.js";
import { param, replace, route, to, waitingPage } from "./route.js";
import { logIn, login, renew } from "./session.js";
import { Dialog } from "./ui/dialog.js";
import { done, opened } from "./ui/form.js";
import { text } from "./ui/layout.js";
import { load, reload } from "./ui/load.js";
import { forgetNames } from "./ui/names.js";
import { kept } from "./ui/values.js";
import { useEffect } from "./vendor/hooks.js";
import { render } from "./vendor/preact.js";

/**
 * One view of a page, at `#/PAGE/VIEW/ID`. With a label it is a tab; without, it shows one item, which `titled` names.
 * @typedef {object} Tab
 * @property {string} [label]
 * @property {Needs} [needs]
 * @property {string} [parent] The tab that an item's link back leads to.
 * @property {string} [guide] In place of the page's.
 * @property {(id: string) => View} show
 */
/**
 * @typedef {object} Page
 * @property {string} title
 * @property {string} about
 * @property {string} [guide] The name of the guide that the heading links to, if not the console's own.
 * @property {Record<string, Tab>} views
 */

function App() {
  const [{ state, why }, isConnected, notice] = [useStore(login), useStore(connected), useStore(done)];
  const address = useStore(route);
  const waiting = waitingPage();
  const token = useStore(linked);
  const inside = () => (token ? html`<${ReplaceLogin} token=${token} />` : html`<${Frame} />`);
  useEffect(() => void (token && login.value.state === "out" && logInByLink(token)), [token, state]);
  useEffect(() => void (waiting && state === "in" && location.replace(waiting)), [waiting, state]);
  useEffect(() => opened.set(undefined), [address, state]);
  useEffect(forgetNames, [state, param("tenant")]);
  useEffect(() => kept.clear(), [state, param("tenant")]);
  useEffect(() => void (isConnected && state === "in" && reload()), [isConnected]);
  useEffect(() => {
    const timer = setTimeout(() => done.set(""), 6000);
    return () => clearTimeout(timer);
  }, [notice]);
  return html`
    ${!isConnected && html`<div class="banner" role="alert">The connection to the Host is lost. What you see may be out of date. Trying again…</div>`}
    ${state === "in" && !waiting && load(loadMe, inside, { address: param("tenant"), every: 60_000 })}
    ${state === "out" && !token && html`<${LoginPage} why=${why} />`}
    <${Dialog} />
    <div class="toast" role="status">${text(notice)}</div>`;
}

/** Takes the token out of a link that logs in, and asks the Host whether there is a login already. */
function followLink() {
  if (route.value.path[0] !== "login") return false;
  login.set({ state: "unknown" });
  linked.set(param("token"));
  replace(to([]));
  renew();
  return true;
}

/** @param {string} token */
function logInByLink(token) {
  linked.set("");
  login.set({ state: "unknown" });
  logIn({ by: "link", token }).catch((why) => login.set({ state: "out", why }));
}

const left = sessionStorage.getItem("return");
sessionStorage.removeItem("return");
if (left && !location.hash) replace(left);
addEventListener("hashchange", followLink);
if (!followLink()) renew();
render(html`<${App} />`, document.body);
