// The parts that pages are made of.
import { sentence, visible, words } from "../format.js";
import { html } from "../html.js";
import { Problem } from "../http.js";
import { to } from "../route.js";
import { useContext } from "../vendor/hooks.js";
import { icon } from "./icon.js";
import { plainly, remedy } from "./remedies.js";
import { IsPartial, Table } from "./table.js";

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

/**
 * What stands in place of a list that has nothing.
 * @param {View} advice What to do first.
 * @param {View} [actions] The button that does it.
 * @param {Icon} [picture]
 */
export const empty = (advice, actions, picture) =>
  html`<div class="empty">${picture && icon(picture)}<div>${advice}</div><div class="actions">${actions}</div></div>`;

/**
 * The Host filters some lists after it has read a page, so an empty page says nothing of the others.
 * @param {{ advice: View }} props
 */
function NoRows({ advice }) {
  const isPartial = useContext(IsPartial);
  return empty(isPartial ? "Nothing on this page. The list has other pages." : advice, undefined, "inbox");
}

/**
 * A table that sorts and searches. On a phone, each row becomes a block whose cells have their headings beside them.
 * @template T
 * @param {T[]} rows
 * @param {Column<T>[]} cells
 * @param {View} advice What to do if the whole list has no rows.
 * @param {import("./table.js").Options} [options]
 */
export const table = (rows, cells, advice, options) =>
  rows.length ? html`<${Table} rows=${rows} columns=${cells} ...${options} />` : html`<${NoRows} advice=${advice} />`;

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

/**
 * A link that looks like a button, to lead on to the next step.
 * @param {string} href
 * @param {View} label
 * @param {"primary" | "danger"} [tone]
 */
export const linkButton = (href, label, tone) => html`<a class="button ${tone ?? ""}" href=${href}>${text(label)}</a>`;

/**
 * A link to a guide, which the node serves. It opens in a new tab.
 * @param {string} name Of a file in docs/guides, without ".md".
 * @param {string} label
 */
export const guide = (name, label = "Guide") =>
  html`<a class="guide" href="guide.html?name=${name}" target="_blank" rel="noopener">${icon("book")}${label}</a>`;

/**
 * Text on one line, cut where it doesn't fit. The tooltip has all of it. Other text wraps.
 * @param {string} value
 */
export const cut = (value) => html`<span class="cut" title=${visible(value)}>${visible(value)}</span>`;

/** @param {string} value */
export const code = (value) => value && html`<code>${visible(value)}</code>`;

/** @param {string} value */
export const block = (value) => html`<pre tabindex="0">${visible(value)}</pre>`;

/** @param {View} value */
export const note = (value) => value && html`<div class="note">${text(value)}</div>`;

/** @param {View[]} values */
export const list = (values) => values.length > 0 && html`<ul>${values.map((value) => html`<li>${text(value)}</li>`)}</ul>`;

/** @param {View[]} values */
export const inline = (values) => values.flatMap((value, index) => (index ? [", ", text(value)] : [text(value)]));

const TONES = Object.entries({
  good: /^(success|pass|active|approved|approve|granted|confirmed|healthy|serving|within|verified|permit|ready|by design|validated|simulated)$/,
  warn: /^(failure|pending|draft|medium|warning|open|investigating|excepted|gap|draining|joining|deprecated|canary|disabled)$/,
  bad: /^(denied|deny|fail|failed|rejected|reject|high|critical|exceeded|overdue|revoked|unhealthy|unavailable|flagged)$/,
});

/** @typedef {"good" | "warn" | "bad" | "info" | "plain"} Tone */

/** @type {Record<string, Icon>} */
const TONE_ICONS = { good: "check", warn: "warning", bad: "danger" };

/**
 * A state, with an icon for its tone.
 * @param {string} state A constant of the API; with a tone, any words, which are shown as they are.
 * @param {Tone} [tone] By default, it follows from the state.
 */
export function badge(state, tone) {
  const label = tone && !/^[A-Z_]+$/.test(state) ? state : words(state);
  const shade = tone ?? TONES.find(([, names]) => names.test(label))?.[0] ?? "plain";
  const picture = TONE_ICONS[shade];
  return label && html`<span class="badge ${shade}">${picture && icon(picture)}${visible(label)}</span>`;
}

/**
 * Shows a remedy of the Host in the console's terms, with the link to where it is done.
 * @param {string} next
 */
export function advice(next) {
  const { say, href, label } = remedy(next);
  return say && html`<div>${visible(sentence(say))} ${href && link(href, label)}</div>`;
}

/**
 * Shows an error with its remedy.
 * @param {unknown} error
 */
export function problem(error) {
  const refusal = error instanceof Problem ? error.body : {};
  const message = error instanceof Error ? error.message : String(error);
  // The details name only the first request.
  const requests = refusal.details?.approval_id ? [...new Set(message.match(/apr_\w{26}/g) ?? [refusal.details.approval_id])] : [];
  const request = (/** @type {string} */ id, /** @type {number} */ index) =>
    html`${index > 0 && " and "}${link(to(["approvals", "approval", id]), requests.length > 1 ? `request ${index + 1}` : "the request")}`;
  return html`
    <div class="problem" role="alert">
      <strong>${visible(sentence(plainly(message)))}</strong>
      ${requests.length ? html`<div>Repeat this once ${requests.map(request)} ${requests.length > 1 ? "are" : "is"} approved.</div>` : advice(refusal.next ?? "")}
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

export const brand = () => html`<div class="brand"><img src="icon.svg" alt="" width="26" height="26" />AESP Host</div>`;
