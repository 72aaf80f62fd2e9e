// Tables that sort by a column and search their rows.
import { number, visible } from "../format.js";
import { html } from "../html.js";
import { useContext, useState } from "../vendor/hooks.js";
import { createContext } from "../vendor/preact.js";
import { icon } from "./icon.js";

/**
 * A column sorts by what its cells show (a time by its moment), unless it has a `key`.
 * @template T
 * @typedef {[heading: string, cell: (row: T, index: number) => View, style?: "number" | "wide" | "whole" | "buttons", key?: (row: T) => string | number]} Column
 */
/**
 * @typedef {object} Options
 * @property {boolean} [search] Whether it has the field "Search this list". By default, from eight rows.
 * @property {boolean} [sort] False where the order is the meaning.
 * @property {boolean} [partial] The Host has more rows than these. `paged` says so by itself.
 */

const SEARCH_FROM_ROWS = 8;
const collator = new Intl.Collator(undefined, { numeric: true });
const decimalSign = number(1.5).charAt(1);

/** Whether the rows below are one page of several. */
export const IsPartial = createContext(false);

/**
 * Returns the text of a view. A component takes part through a function `text` of its props.
 * @param {unknown} view
 * @param {boolean} sortable Times are written so that they sort.
 * @returns {string}
 */
function textOf(view, sortable) {
  if (typeof view === "string" || typeof view === "number") return String(view);
  if (Array.isArray(view)) return view.map((part) => textOf(part, sortable)).join(" ");
  if (!view || typeof view !== "object") return "";
  const { type, props } = /** @type {{ type?: { text?: (props: unknown) => string }, props?: Record<string, unknown> }} */ (view);
  if (sortable && props?.datetime) return String(props.datetime);
  return type?.text?.(props) ?? textOf(props?.children, sortable);
}

/**
 * @param {View} cell
 * @param {string} [style]
 */
function keyOf(cell, style) {
  if (typeof cell === "number") return cell;
  const shown = textOf(cell, true).trim();
  if (style !== "number") return shown;
  const [amount = ""] = /\d(?:[\d.,'’\u00a0\u202f]*\d)?/.exec(shown) ?? [];
  const parts = amount.split(decimalSign).map((part) => part.replace(/\D/g, ""));
  return Number(parts.join(".")) * (/^[-−]/.test(shown) ? -1 : 1);
}

/**
 * @param {string | number} left
 * @param {string | number} right
 */
function compare(left, right) {
  if (typeof left === "number" && typeof right === "number") return left - right;
  return collator.compare(String(left), String(right));
}

/** @typedef {{ column: number, sign: number }} Order */
/** @template T @typedef {{ row: T, index: number, cells: View[] }} Line */

/**
 * @template T
 * @param {Line<T>[]} lines
 * @param {Column<T>[]} columns
 * @param {Order} order
 */
function sorted(lines, columns, { column, sign }) {
  if (!sign) return lines;
  const [, , style, key] = columns[column] ?? [];
  const keyed = lines.map((line) => ({ line, key: key ? key(line.row) : keyOf(line.cells[column], style) }));
  return keyed.sort((left, right) => sign * compare(left.key, right.key)).map(({ line }) => line);
}

/**
 * @template T
 * @param {T[]} all
 * @param {string} search Each of its words must occur.
 * @param {(one: T) => string} textOf
 */
export function matching(all, search, textOf) {
  const words = search.toLowerCase().split(/\s+/).filter(Boolean);
  if (!words.length) return all;
  return all.filter((one) => {
    const shown = textOf(one).toLowerCase();
    return words.every((word) => shown.includes(word));
  });
}

/**
 * @param {string} label
 * @param {string} wanted
 * @param {(text: string) => void} setWanted
 */
export function searchField(label, wanted, setWanted) {
  const onInput = (/** @type {Edit} */ event) => setWanted(event.currentTarget.value);
  return html`<div class="search">${icon("search")}<input type="search" aria-label=${label} placeholder="Search" value=${wanted} onInput=${onInput} /></div>`;
}

/** @param {{ heading: string, style?: string, sign: number, sort?: () => void }} props */
function Heading({ heading, style, sign, sort }) {
  if (!sort || !heading || style === "buttons") return html`<th scope="col" class=${style}><span>${heading}</span></th>`;
  const direction = sign > 0 ? "ascending" : "descending";
  const arrow = sign > 0 ? "up" : "down";
  return html`
    <th scope="col" class=${style} aria-sort=${sign ? direction : undefined}>
      <button type="button" class="sort" aria-label="Sort by ${heading}" onClick=${sort}>${heading}${icon(sign ? arrow : "sort")}</button>
    </th>`;
}

/** @type {(cell: unknown) => boolean} */
const hasContent = (cell) => (Array.isArray(cell) ? cell.some(hasContent) : cell === 0 || Boolean(cell));

/** @param {View} value */
function cellText(value) {
  if (typeof value === "number") return number(value);
  return typeof value === "string" ? visible(value) : value;
}

/**
 * @template T
 * @param {Options & { rows: T[], columns: Column<T>[] }} props
 */
export function Table({ rows, columns, search = rows.length >= SEARCH_FROM_ROWS, sort = rows.length > 1, partial }) {
  const [order, setOrder] = useState({ column: 0, sign: 0 });
  const [wanted, setWanted] = useState("");
  const isPartial = useContext(IsPartial) || partial;
  const all = rows.map((row, index) => ({ row, index, cells: columns.map(([, cell]) => cell(row, index)) }));
  const isUsed = columns.map((_, at) => all.some((line) => hasContent(line.cells[at])));
  const lines = sorted(
    matching(all, wanted, (line) => textOf(line.cells, false)),
    columns,
    order,
  );
  const heading = (/** @type {Column<T>} */ [name, , style], /** @type {number} */ column) => {
    const sign = column === order.column ? order.sign : 0;
    const turn = () => setOrder({ column, sign: sign > 0 ? -1 : 1 });
    return html`<${Heading} heading=${name} style=${style} sign=${sign} sort=${sort ? turn : undefined} />`;
  };
  const cells = (/** @type {Line<T>} */ line) =>
    columns.map(
      ([name, , style], at) => isUsed[at] && html`<td class=${style} data-label=${name}><div>${cellText(line.cells[at])}</div></td>`,
    );
  return html`
    <div class="table-tools">
      ${(search || wanted) && searchField("Search this list", wanted, setWanted)}
      <span class="note" role="status">
        ${wanted && `${number(lines.length)} of ${number(rows.length)} match. `}
        ${isPartial && (wanted || order.sign !== 0) && "Searching and sorting cover only the rows on this page."}
      </span>
    </div>
    <div class="scroll" tabindex="0">
      <table>
        <thead><tr>${columns.map((column, at) => isUsed[at] && heading(column, at))}</tr></thead>
        <tbody>${lines.map((line) => html`<tr key=${line.index}>${cells(line)}</tr>`)}</tbody>
      </table>
    </div>`;
}
