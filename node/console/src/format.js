// Numbers, money, times and the API's constants, as people read them. Times are in the browser's time zone.
import { html } from "./html.js";

export const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];

const numbers = new Intl.NumberFormat();
const times = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "medium" });

/** @param {number} value */
export const number = (value) => numbers.format(value);

/** @param {number[]} values */
export const sum = (values) => values.reduce((total, value) => total + value, 0);

/**
 * @param {number} micros
 * @param {string} currency
 */
export function money(micros, currency) {
  /** @type {Intl.NumberFormatOptions} */
  const style = currency ? { style: "currency", currency } : {};
  // A price may be a fraction of a cent or of a yen, and must not look free.
  const hasCents = new Intl.NumberFormat(undefined, style).resolvedOptions().maximumFractionDigits !== 0;
  const isTiny = micros !== 0 && Math.abs(micros) < (hasCents ? 10_000 : 1e6);
  return (micros / 1e6).toLocaleString(undefined, isTiny ? { ...style, maximumFractionDigits: 6 } : style);
}

/** @param {number} ms */
export const moment = (ms) => times.format(ms);

/**
 * @param {number} ms
 * @param {string} never What 0 means.
 */
export const time = (ms, never = "never") => (ms ? html`<time datetime=${new Date(ms).toISOString()}>${moment(ms)}</time>` : never);

/**
 * Turns OUTCOME_DENIED into "denied", and end_session into "end session".
 * @param {string} constant
 */
export const words = (constant) =>
  constant
    .replace(/^(OUTCOME|EVENT|PRINCIPAL|APPROVAL_STATUS|BUDGET_SCOPE|BUDGET_PERIOD|SUBJECT_REQUEST_KIND)_/, "")
    .replaceAll("_", " ")
    .toLowerCase();

/** An id or a tool's name at the start stays as it is. @param {string} text */
export const sentence = (text) => (/^\w+_/.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1));

/** Controls, what Unicode lets a font ignore, and blanks that are no spaces. */
const HIDDEN = /(?![\t\n]|\r\n)[\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}\u2028\u2029\u2800\uFFFC\u{1D159}]/u;
/** Emoji are made with some of those: a pictograph with its selector and joiner, a keycap, and the flags of England, Scotland and Wales. */
const EMOJI = [
  /🏴\u{E0067}\u{E0062}(?:\u{E0065}\u{E006E}\u{E0067}|\u{E0073}\u{E0063}\u{E0074}|\u{E0077}\u{E006C}\u{E0073})\u{E007F}/u,
  /[\p{ExtPict}\p{EMod}][\uFE0E\uFE0F]?(?:\u200D(?=\p{ExtPict}))?/u,
  /[\d#*]\uFE0F\u20E3/u,
];
const EMOJI_OR_HIDDEN = new RegExp(`${EMOJI.map((one) => one.source).join("|")}|(${HIDDEN.source})`, "gu");

/**
 * Names the characters that would hide or reorder an outsider's text.
 * @param {string} text
 */
export const visible = (text) =>
  text.replace(EMOJI_OR_HIDDEN, (all, hidden) =>
    hidden ? `⟨U+${hidden.codePointAt(0).toString(16).toUpperCase().padStart(4, "0")}⟩` : all,
  );

/**
 * Splits a list that a person typed.
 * @param {string} text
 */
export const items = (text) => text.split(/[\s,;]+/).filter(Boolean);

/**
 * @param {number} count
 * @param {string} noun Its plural ends in "s".
 */
export const counted = (count, noun) => `${number(count)} ${noun}${count === 1 ? "" : "s"}`;

const MAX_NAMED = 5;

/** @param {string[]} names */
export function some(names) {
  const shown = names.slice(0, MAX_NAMED).join(", ");
  return names.length > MAX_NAMED ? `${shown} and ${number(names.length - MAX_NAMED)} more` : shown;
}
