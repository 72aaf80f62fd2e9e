// Shows principals by name. The names of one page are asked for together.
import { namesOf } from "../api.js";
import { html, Store, useStore } from "../html.js";
import { may, me } from "../me.js";
import { param, to } from "../route.js";
import { code, link, text } from "./layout.js";

/** An id that was asked for and has no name yet, or none that the caller may read, has "". */
const known = new Store(/** @type {Map<string, string>} */ (new Map()));
/** @type {string[]} */
const wanted = [];

export const forgetNames = () => known.set(new Map());

async function ask() {
  const ids = wanted.splice(0, 1000);
  if (wanted.length) setTimeout(ask);
  try {
    const names = await namesOf(ids);
    known.set(new Map([...known.value, ...Object.entries(names)]));
  } catch {
    for (const id of ids) known.value.delete(id);
  }
}

/** @param {{ id: string, plain: boolean }} props */
function Name({ id, plain }) {
  const names = useStore(known);
  if (!names.has(id) && names.set(id, "") && wanted.push(id) === 1) setTimeout(ask);
  const given = names.get(id) ?? "";
  // No name has a space. The Host labels the platform's principals, and several can have one label.
  const isLabel = given.includes(" ");
  const bare = id.startsWith("prn_") && id !== me.id ? html`<code class="nameless">${id}</code>` : code(id);
  const name = isLabel ? html`<span title=${id}>${text(given)}</span>` : given || bare;
  // In another tenant, the principal may be one of the platform's.
  const hasPage = may("principal.read") && !param("tenant") && !isLabel;
  const page = hasPage ? to(["access", "principal", id]) : may("audit.query") && to(["audit"], { principal: id });
  return page && !plain ? link(page, name) : text(name);
}

/** The style sheet shows this only beside a principal that has no name. */
export const namesHint = () =>
  !may("principal.read") &&
  html`<p class="note names-hint">Accounts show as ids, because their names need the permission principal.read.</p>`;

/** What a table sorts and searches. */
Name.text = (/** @type {{ id: string }} */ { id }) => known.value.get(id) || id;

/**
 * @param {string} id A principal's id, with or without "principal:". Anything else is shown as it is.
 * @param {boolean} plain Without a link.
 */
export function who(id, plain = false) {
  const [, principal] = /^(?:principal:)?(prn_\w{26})$/.exec(id) ?? [];
  return principal ? html`<${Name} id=${principal} plain=${plain} />` : text(id);
}

/** @param {string} part */
const nameOf = (part) => (/^ten_\w{26}$/.test(part) ? html`<${Name} id=${part} plain=${true} />` : who(part, true));

/**
 * Replaces the ids of principals and tenants in a sentence with their names.
 * @param {string} sentence
 */
export const named = (sentence) => sentence?.split(/((?:prn|ten)_\w{26})/).map(nameOf);
