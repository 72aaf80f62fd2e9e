// Shows how two texts differ, line by line.
import { visible } from "../format.js";
import { html } from "../html.js";

/** Beyond this many pairs of lines, the changed part is shown as removed and added whole. */
const MAX_PAIRS = 4_000_000;

/**
 * Returns each line with "-", "+" or " ", by the longest common subsequence.
 * @param {string[]} old
 * @param {string[]} next
 * @returns {Array<[string, string]>}
 */
export function compare(old, next) {
  const width = next.length + 1;
  const common = new Uint16Array(old.length * width > MAX_PAIRS ? 0 : (old.length + 1) * width);
  const at = (/** @type {number} */ i, /** @type {number} */ j) => common[i * width + j] ?? 0;
  for (let i = common.length ? old.length - 1 : -1; i >= 0; i--) {
    for (let j = next.length - 1; j >= 0; j--)
      common[i * width + j] = old[i] === next[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
  }
  /** @type {Array<[string, string]>} */
  const lines = [];
  for (let [i, j] = [0, 0]; i < old.length || j < next.length;) {
    const sign = old[i] === next[j] ? " " : i < old.length && at(i + 1, j) >= at(i, j + 1) ? "-" : "+";
    lines.push([sign, (sign === "+" ? next[j] : old[i]) ?? ""]);
    if (sign !== "+") i++;
    if (sign !== "-") j++;
  }
  return lines;
}

/**
 * @param {string} old
 * @param {string} next
 */
export function diff(old, next) {
  const line = (/** @type {[string, string]} */ [sign, text]) => {
    const tag = { "-": "del", "+": "ins" }[sign] ?? "span";
    return html`<${tag}>${sign} ${visible(text)}<//>`;
  };
  return html`<pre class="diff" tabindex="0">${compare(old ? old.split("\n") : [], next.split("\n")).map(line)}</pre>`;
}
