// The parts that pages are made of.
import { number, sentence, visible, words } from "../format.js";
import { html } from "../html.js";
import { Problem } from "../http.js";
import { to } from "../route.js";

/** @typedef {import("../html.js").View} View */

/**
 * @param {View} title
 * @param {View} body
 * @param {View} [actions]
 */
export const card = (title, body, actions) => html`
  <section class="card">
    <header><h2>${title}</h2><div class="actions">${actions}</div></header>
    ${body}
  </section>`;

/** @param {View[]} cards */
export const columns = (...cards) => html`<div class="columns">${cards}</div>`;

/** @param {View} advice What to do first. */
export const empty = (advice) => html`<p class="empty">${advice}</p>`;

/**
 * On a phone, each row becomes a block whose cells have their headings beside them.
 * @template T
 * @param {T[]} rows
 * @param {Array<[heading: string, cell: (row: T, index: number) => View, style?: "number" | "wide" | "buttons"]>} cells
 * @param {View} advice What to do if there are no rows.
 */
export function table(rows, cells, advice) {
  if (!rows.length) return empty(advice);
  const shown = (/** @type {View} */ value) => (typeof value === "number" ? number(value) : text(value));
  const row = (/** @type {T} */ one, /** @type {number} */ index) =>
    cells.map(([heading, cell, style]) => html`<td class=${style} data-label=${heading}><div>${shown(cell(one, index))}</div></td>`);
  return html`
    <div class="scroll" tabindex="0">
      <table>
        <thead><tr>${cells.map(([heading, , style]) => html`<th scope="col" class=${style}><span>${heading}</span></th>`)}</tr></thead>
        <tbody>${rows.map((one, index) => html`<tr>${row(one, index)}</tr>`)}</tbody>
      </table>
    </div>`;
}

/**
 * Lists what has a value.
 * @param {Array<[string, View]>} pairs
 */
export function facts(pairs) {
  const given = pairs.filter(([, value]) => value && !(Array.isArray(value) && !value.length));
  return html`<dl>${given.map(([name, value]) => html`<dt>${text(name)}</dt><dd>${text(value)}</dd>`)}</dl>`;
}

/** @param {View} value */
export const text = (value) => (typeof value === "string" ? visible(value) : value);

/**
 * @param {string} href From `to` or `here`.
 * @param {View} label
 */
export const link = (href, label) => html`<a href=${href}>${text(label)}</a>`;

/** @param {string} value */
export const code = (value) => value && html`<code>${visible(value)}</code>`;

/** @param {string} value */
export const block = (value) => html`<pre tabindex="0">${visible(value)}</pre>`;

/** @param {string} value */
export const note = (value) => value && html`<div class="note">${visible(value)}</div>`;

/** @param {View[]} values */
export const list = (values) => values.length > 0 && html`<ul>${values.map((value) => html`<li>${text(value)}</li>`)}</ul>`;

/** @param {View[]} values */
export const inline = (values) => values.flatMap((value, index) => (index ? [", ", text(value)] : [text(value)]));

const TONES = Object.entries({
  good: /^(success|pass|active|approved|approve|granted|confirmed|healthy|serving|within|verified|permit|ready|by design|validated|simulated)$/,
  warn: /^(failure|pending|draft|medium|warning|open|investigating|excepted|gap|draining|joining|deprecated|canary|disabled)$/,
  bad: /^(denied|deny|fail|failed|rejected|reject|high|critical|exceeded|overdue|revoked|unhealthy|unavailable|flagged)$/,
});

/** @param {string} state */
export function badge(state) {
  const label = words(state);
  return label && html`<span class="badge ${TONES.find(([, names]) => names.test(label))?.[0] ?? ""}">${label}</span>`;
}

/**
 * Shows an error with its remedy.
 * @param {unknown} error
 */
export function problem(error) {
  const refusal = error instanceof Problem ? error.body : {};
  const approval = refusal.details?.approval_id;
  return html`
    <div class="problem" role="alert">
      <strong>${visible(sentence(error instanceof Error ? error.message : String(error)))}</strong>
      ${approval ? html`<div>Repeat this once ${link(to(["approvals", "approval", approval]), "the request")} is approved.</div>` : refusal.next && html`<div>${visible(sentence(refusal.next))}</div>`}
      ${note([refusal.code, refusal.correlation_id].filter(Boolean).join(" · "))}
    </div>`;
}

/**
 * Has the browser save a file.
 * @param {string} name
 * @param {BlobPart[]} parts
 */
export function save(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
