// What the Host warned of when it made a change. It stays until it is dismissed, or the next action begins.
import { sentence, visible } from "../format.js";
import { html, useStore } from "../html.js";
import { warned } from "../http.js";
import { may } from "../me.js";
import { param, to } from "../route.js";
import { useEffect, useRef } from "../vendor/hooks.js";
import { advice, link, list } from "./layout.js";
import { named } from "./names.js";
import { callout } from "./panels.js";
import { plainly } from "./remedies.js";

/**
 * Returns links to the toolset and the policies that a message names.
 * @param {string} text
 */
export function linksFrom(text) {
  const toolsets = may("toolset.read") ? [...text.matchAll(/^(?:the )?toolset ([\w-]+)/g)] : [];
  const policies = may("policy.read") ? [...text.matchAll(/the policy "([^"]+)"/g)] : [];
  const open = (/** @type {string[]} */ view, name = "") => html`<div>${link(to([...view, name]), `Open ${name}`)}</div>`;
  return [toolsets.map(([, name]) => open(["tools", "toolset"], name)), policies.map(([, name]) => open(["access", "policy"], name))];
}

/**
 * A warning's remedy begins with the first clause that names a command.
 * @param {string} text
 */
export function warning(text) {
  const clauses = text.split("; ");
  const first = clauses.findIndex((clause, index) => index > 0 && clause.includes("aesp "));
  const remedy = first > 0 ? clauses.splice(first) : [];
  return html`${named(visible(sentence(plainly(clauses.join("; ")))))}${advice(remedy.join("; "))}${linksFrom(text)}`;
}

export function Warnings() {
  const all = useStore(warned);
  const dismiss = () => warned.set([]);
  useEffect(() => dismiss, [param("tenant")]);
  const area = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    if (all.length) area.current?.scrollIntoView({ block: "nearest" });
  }, [all]);
  const button = html`<button type="button" onClick=${dismiss}>Dismiss</button>`;
  const shown = all.length > 0 && callout("warning", "The change is made, with warnings", list(all.map(warning)), button);
  return html`<div class="warnings" role="status" ref=${area}>${shown}</div>`;
}
