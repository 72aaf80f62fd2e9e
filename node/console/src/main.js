// Starts the console: the login or the frame, the dialog, and the state of the connection.

import { Frame } from "./frame.js";
import { html, useStore } from "./html.js";
import { connected } from "./http.js";
import { loadMe, me, whoAmI } from "./me.js";
import { LoginPage, linked, ReplaceLogin } from "./pages/login.js";
import { param, replace, route, to, waitingPage } from "./route.js";
import { isShown, logIn, login, RETRY_MS, renew } from "./session.js";
import { Dialog } from "./ui/dialog.js";
import { done, opened } from "./ui/form.js";
import { text } from "./ui/layout.js";
import { load, reload } from "./ui/load.js";
import { forgetNames } from "./ui/names.js";
import { kept } from "./ui/values.js";
import { useEffect } from "./vendor/hooks.js";
import { render } from "./vendor/preact.js";

/** Holds all that needs a login. When a login ends by itself, it is taken out of the document and keeps its edits. */
const page = document.createElement("div");
/** Whose page is kept out of the document. */
let owner = "";

function forget() {
  opened.set(undefined);
  forgetNames();
  kept.clear();
}

/** What one person sees of one tenant. */
function Workspace() {
  const token = useStore(linked);
  const address = useStore(route);
  useEffect(() => opened.set(undefined), [address]);
  useEffect(() => forget, []);
  return token ? html`<${ReplaceLogin} token=${token} />` : html`<${Frame} /><${Dialog} />`;
}

function Inside() {
  useStore(route);
  const workspace = () => html`<${Workspace} key=${me.id} />`;
  return !waitingPage() && load(loadMe, workspace, { address: param("tenant"), every: 60_000 });
}

function hidePage() {
  const { state, why } = login.value;
  if (page.isConnected) owner = me.id;
  page.remove();
  isShown.set(false);
  done.set("");
  document.title = "AESP Host";
  if (state === "out" && why) return;
  owner = "";
  render(null, page);
}

/** A kept page is shown again only to its owner. */
async function followLogin() {
  const now = login.value;
  if (now.state !== "in") return hidePage();
  const answer = owner ? await whoAmI().catch(() => {}) : { principal: undefined };
  if (now !== login.value) return;
  if (!answer) return void setTimeout(followLogin, RETRY_MS);
  if (answer.principal?.principal_id !== owner) render(null, page);
  owner = "";
  document.body.append(page);
  isShown.set(true);
  render(html`<${Inside} />`, page);
  // A dialog stops being modal when it leaves the document.
  const dialog = page.querySelector("dialog");
  dialog?.removeAttribute("open");
  dialog?.showModal();
  reload();
}

function App() {
  const [{ state, why }, isConnected, notice] = [useStore(login), useStore(connected), useStore(done)];
  useStore(route);
  const waiting = waitingPage();
  const token = useStore(linked);
  useEffect(() => void (token && login.value.state === "out" && logInByLink(token)), [token, state]);
  useEffect(() => void (waiting && state === "in" && location.replace(waiting)), [waiting, state]);
  useEffect(() => void (isConnected && state === "in" && reload()), [isConnected]);
  useEffect(() => {
    const timer = setTimeout(() => done.set(""), 6000);
    return () => clearTimeout(timer);
  }, [notice]);
  return html`
    ${!isConnected && html`<div class="banner" role="alert">The connection to the Host is lost. What you see may be out of date. Trying again…</div>`}
    ${state === "out" && !token && html`<${LoginPage} why=${why} />`}
    <div class="toast" role="status">${state === "in" && text(notice)}</div>`;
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
login.listeners.add(followLogin);
addEventListener("hashchange", followLink);
if (!followLink()) renew();
render(html`<${App} />`, document.body);
