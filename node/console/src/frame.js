// The frame around the pages: the navigation, the tenant, and each page's heading and tabs.

import { moment, visible } from "./format.js";
import { html, useStore } from "./html.js";
import { may, me } from "./me.js";
import { otherTenants } from "./pages/servers/tenant.js";
import { landing, PAGES, pageNamed, tabsOf } from "./pages.js";
import { param, route, to } from "./route.js";
import { isShown, logOut } from "./session.js";
import { action } from "./ui/form.js";
import { itemName } from "./ui/heading.js";
import { icon } from "./ui/icon.js";
import { brand, cut, empty, guide, linkButton } from "./ui/layout.js";
import { namesHint } from "./ui/names.js";
import { callout } from "./ui/panels.js";
import { Warnings } from "./ui/warnings.js";
import { useEffect, useRef } from "./vendor/hooks.js";

function suspension() {
  const about = "It keeps its roles, but all its requests are refused. An administrator of this tenant can end the suspension.";
  return callout("danger", `Your account is suspended until ${moment(me.suspendedUntil)}`, about);
}

/** @param {Tab | undefined} view @param {string} id */
function body(view, id) {
  const start = linkButton(to([]), "Go to the start");
  if (!view) return empty("There is no such page. Choose one from the menu.", start, "search");
  if (me.suspendedUntil) return suspension();
  if (may(view.needs)) return view.show(id);
  const permission = typeof view.needs === "function" ? "another permission" : `the permission ${[view.needs].flat().join(" or ")}`;
  return empty(`You need ${permission} in this tenant. Ask its administrator.`, start, "key");
}

/** @param {{ name: string }} props */
function Content({ name }) {
  const [, asked, id = ""] = route.value.path;
  const page = pageNamed(name);
  const views = new Map(Object.entries(page?.views ?? {}));
  const tabs = tabsOf(page);
  const current = asked ?? tabs[0]?.[0] ?? [...views.keys()][0] ?? "";
  const view = views.get(current);
  const isItem = Boolean(view && !view.label);
  const section = page?.title ?? "Not found";
  const item = visible(useStore(itemName));
  const heading = useRef(/** @type {HTMLElement | null} */ (null));
  const hasTitle = useStore(isShown);
  useEffect(() => {
    if (hasTitle) document.title = [item, section, "AESP Host"].filter(Boolean).join(" · ");
  }, [item, section, hasTitle]);
  useEffect(() => {
    // The link that was followed is gone, so a keyboard goes on from the heading.
    if (document.activeElement === document.body || !tabs.some(([tab]) => tab === asked)) heading.current?.focus();
  }, [name, asked, id, param("cursor")]);
  const tab = (/** @type {[string, Tab]} */ [key, { label }]) =>
    html`<a href=${to([name, key])} aria-current=${key === current && "page"}>${label}</a>`;
  const parent = tabs.find(([key]) => key === view?.parent);
  const back = html`<a class="back" href=${to(parent ? [name, parent[0]] : [name])}>${icon("back")}Back to ${parent?.[1].label ?? section}</a>`;
  const manual = view?.guide ?? page?.guide ?? "console";
  return html`
    <main>
      ${isItem && tabs.length > 0 && html`<div class="crumbs">${back}${tabs.length > 1 && html`<nav aria-label="Views">${tabs.map(tab)}</nav>`}</div>`}
      <header class="heading">
        <div><h1 tabindex="-1" ref=${heading}>${item || section}</h1>${!isItem && html`<p class="lead">${page?.about}</p>`}</div>
        ${manual && guide(manual)}
      </header>
      ${tabs.length > 1 && !isItem && html`<nav class="tabs" aria-label="Views">${tabs.map(tab)}</nav>`}
      <${Warnings} />
      ${namesHint()}
      <div class="stack" key="${name}/${current}/${id}">${body(view, id)}</div>
    </main>`;
}

async function tenantOptions() {
  const tenants = await otherTenants();
  const others = tenants.map(({ name, display_name }) => ({ value: name, about: display_name === name ? "" : display_name }));
  return [{ value: me.tenant, about: "The Host itself" }, ...others];
}

const switchTenant = () =>
  action({
    label: "Switch tenant",
    icon: "sort",
    tone: "quiet",
    needs: "tenant.list",
    fields: [{ name: "tenant", label: "Tenant", type: "picker", single: true, open: true, required: true, options: tenantOptions }],
    next: (value) => to(route.value.path.slice(0, 1), { tenant: value("tenant") === me.tenant ? "" : value("tenant") }),
  });

/** @param {string} current */
function navigation(current) {
  const offered = PAGES.filter(({ page }) => tabsOf(page).length);
  const entry = (/** @type {import("./pages.js").Entry} */ one) =>
    html`<a href=${to([one.name])} aria-current=${one.name === current && "page"}>${icon(one.icon)}${one.page.title}</a>`;
  const group = (/** @type {string} */ name) => html`
    <div role="group" aria-label=${name}>
      <span aria-hidden="true">${name}</span>${offered.filter((one) => one.group === name).map(entry)}
    </div>`;
  return html`<nav aria-label="Pages of the console">${[...new Set(offered.map((one) => one.group))].map(group)}</nav>`;
}

export function Frame() {
  const current = route.value.path[0] ?? landing();
  return html`
    <div class="frame">
      <header class="side">
        ${brand()}
        <div class="tenant"><span class="note">Tenant</span><strong>${cut(param("tenant") || me.tenant)}</strong>${switchTenant()}</div>
        ${navigation(current)}
        <div class="user">${cut(me.name)}${action({ label: "Log out", icon: "logout", tone: "quiet", run: logOut })}</div>
      </header>
      <${Content} name=${current} />
    </div>`;
}
