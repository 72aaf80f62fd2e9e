// The code, emphasis and links within a guide's block. All else, HTML too, stays text.
import { html } from "../html.js";

const FORMS = [
  /(?<ticks>`+)(?<code>.+?)\k<ticks>/,
  /\\(?<escaped>[^\w\s])/,
  /(?<picture>!)?\[(?<label>(?:`[^`]*`|[^[\]`])*)\]\((?<target>[^\s)]+)\)/,
  /\*\*(?<strong>(?:`[^`]*`|[^`])+?)\*\*/,
  /(?<![\w*])\*(?<stressed>[^\s*`][^*`]*)(?<!\s)\*/,
];
const SPAN = new RegExp(FORMS.map((form) => form.source).join("|"), "g");

/**
 * Only another guide, a heading and an https address become links. The node has no other documents, so those are named by their path.
 * @param {View} label
 * @param {string} target
 */
function link(label, target) {
  const [, name, fragment = ""] = /^([a-z-]+)\.md(#.*)?$/.exec(target) ?? [];
  if (name) return html`<a href="?name=${name}${fragment}">${label}</a>`;
  if (target.startsWith("#")) return html`<a href=${target}>${label}</a>`;
  if (target.startsWith("https://")) return html`<a href=${target} rel="noreferrer">${label}</a>`;
  const path = target.replace(/^\.\.\/\.\.\//, "").replace(/^\.\.\//, "docs/");
  return html`${label} <span class="note">(${path.replace(/#.*/, "")})</span>`;
}

/**
 * @param {Partial<Record<string, string>>} found
 * @returns {View}
 */
function span({ code, escaped, picture, label = "", target, strong, stressed }) {
  if (code) return html`<code>${code}</code>`;
  if (picture) return null;
  if (target) return link(spans(label), target);
  if (strong) return html`<strong>${spans(strong)}</strong>`;
  if (stressed) return html`<em>${spans(stressed)}</em>`;
  return escaped;
}

/** @param {string} text */
export function spans(text) {
  /** @type {View[]} */
  const parts = [];
  let end = 0;
  for (const match of text.matchAll(SPAN)) {
    parts.push(text.slice(end, match.index), span(match.groups ?? {}));
    end = match.index + match[0].length;
  }
  return [...parts, text.slice(end)];
}
