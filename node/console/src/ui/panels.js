// Larger parts of a page: callouts, galleries, checklists and logs.
import { html } from "../html.js";
import { useEffect, useRef } from "../vendor/hooks.js";
import { icon } from "./icon.js";
import { empty, text } from "./layout.js";

/**
 * A message that stands out.
 * @param {"info" | "good" | "warning" | "danger"} tone
 * @param {View} title
 * @param {View} [body]
 * @param {View} [actions] Buttons or links.
 */
export const callout = (tone, title, body, actions) => html`
  <div class="callout is-${tone}">
    ${icon(tone)}
    <div><strong>${text(title)}</strong>${body && html`<div>${text(body)}</div>`}</div>
    <div class="actions">${actions}</div>
  </div>`;

/**
 * @typedef {object} Exhibit
 * @property {string} title
 * @property {string} [href] Makes the title a link.
 * @property {Icon} [icon] Without one, the title's first letter.
 * @property {View} [badge]
 * @property {View} [about] Cut after three lines.
 * @property {View} [body]
 * @property {View} [actions]
 */

/** @param {Exhibit} item */
const exhibit = (item) => html`
  <li class="exhibit">
    <header>
      <span class="avatar" aria-hidden="true">${item.icon ? icon(item.icon) : [...item.title][0]}</span>
      <strong>${item.href ? html`<a href=${item.href}>${text(item.title)}</a>` : text(item.title)}</strong>
      ${item.badge}
    </header>
    ${item.about && html`<div class="note clamp">${text(item.about)}</div>`}
    ${item.body && html`<div>${text(item.body)}</div>`}
    <div class="actions">${item.actions}</div>
  </li>`;

/**
 * A grid of cards: servers, templates, clients. In tests, `press(name, title)` finds a card as it finds a table's row.
 * @param {Exhibit[]} items
 * @param {View} [advice] What to do if there are none.
 */
export const gallery = (items, advice) => (items.length ? html`<ul class="gallery">${items.map(exhibit)}</ul>` : empty(advice));

/** @typedef {{ title: string, done?: boolean, about?: View, actions?: View }} Step */

/**
 * Numbered steps, or a checklist. The first that isn't done is marked as the current one.
 * @param {Step[]} all
 */
export function steps(all) {
  const current = all.find((step) => !step.done);
  const item = (/** @type {Step} */ step, /** @type {number} */ index) => html`
    <li class=${step.done ? "done" : ""} aria-current=${step === current && "step"}>
      <span class="mark" aria-hidden="true">${step.done ? icon("check") : index + 1}</span>
      <div>
        <strong>${text(step.title)}</strong>${step.done && html`<span class="unseen"> (done)</span>`}
        ${step.about && html`<div class="note">${text(step.about)}</div>`}
      </div>
      <div class="actions">${step.actions}</div>
    </li>`;
  return html`<ol class="steps">${all.map(item)}</ol>`;
}

/** @param {{ lines: View[] }} props */
function Log({ lines }) {
  const area = useRef(/** @type {HTMLElement | null} */ (null));
  const follows = useRef(true);
  useEffect(() => {
    if (follows.current) area.current?.scrollTo(0, area.current.scrollHeight);
  });
  const onScroll = (/** @type {{ currentTarget: HTMLElement }} */ { currentTarget: log }) => {
    follows.current = log.scrollHeight - log.scrollTop - log.clientHeight < 8;
  };
  return html`<pre class="log" tabindex="0" ref=${area} onScroll=${onScroll}>${lines.map((line) => html`<span>${text(line)}</span>`)}</pre>`;
}

/**
 * A program's output, oldest line first. It follows the end until the reader scrolls up.
 * @param {View[]} lines
 * @param {View} advice What to say if there are none.
 */
export const log = (lines, advice) => (lines.length ? html`<${Log} lines=${lines} />` : empty(advice));

/**
 * A figure with its meaning. With `href`, it leads to what it counts.
 * @param {{ label: string, icon: Icon, value: string, about: string, href?: string, isAlarming?: boolean }} figure
 */
export const tile = ({ label, icon: picture, value, about, href, isAlarming }) => html`
  <${href ? "a" : "div"} class="tile" href=${href}>
    <span class="caption">${label}${icon(picture)}</span><strong class=${isAlarming ? "alarming" : ""}>${value}</strong><span class="note">${about}</span>
  <//>`;
