// Bar charts and meters, as elements that a keyboard and a screen reader can use.
import { html } from "../html.js";

/**
 * @typedef {object} Bar
 * @property {string} label On the axis.
 * @property {string} title All that it says, in words.
 * @property {number[]} values One for each series.
 * @property {string} [href]
 */

/**
 * @param {Bar[]} all
 * @param {Record<string, string>} series The label of each, by its class.
 * @param {(value: number) => string} format
 */
export function bars(all, series, format) {
  const highest = Math.max(1, ...all.map((bar) => bar.values.reduce((total, value) => total + value, 0)));
  const [styles, step] = [Object.keys(series), Math.ceil(all.length / 6)];
  const stack = (/** @type {Bar} */ { values }) =>
    values.map(
      (value, index) => value > 0 && html`<span class=${styles[index]} style=${{ height: `${(100 * value) / highest}%` }}></span>`,
    );
  const column = (/** @type {Bar} */ bar) =>
    bar.href && bar.values.some(Boolean)
      ? html`<a href=${bar.href} title=${bar.title} aria-label=${bar.title}>${stack(bar)}</a>`
      : html`<div role="img" title=${bar.title} aria-label=${bar.title}>${stack(bar)}</div>`;
  return html`
    <figure class="chart">
      <figcaption>
        <span>${format(highest)}</span>
        <span class="legend">${Object.entries(series).map(([style, label]) => html`<span><i class=${style}></i>${label}</span>`)}</span>
      </figcaption>
      <div class="bars">${all.map(column)}</div>
      <div class="axis" aria-hidden="true">${all.map((bar, index) => html`<span>${index % step === 0 && index + step / 2 < all.length && bar.label}</span>`)}</div>
    </figure>`;
}

/**
 * @param {number} part
 * @param {number} whole
 * @param {string} style
 */
export function meter(part, whole, style = "accent") {
  const width = `${Math.min(100, Math.max(0, (100 * part) / (whole || 1)))}%`;
  return html`<div class="meter" aria-hidden="true"><span class=${style} style=${{ width }}></span></div>`;
}
