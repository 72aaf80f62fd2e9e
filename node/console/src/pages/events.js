// Audit events as lists and histograms, for the pages that show them.
import { api } from "../api.js";
import { DAY, HOUR, number, sum, time } from "../format.js";
import { html } from "../html.js";
import { may } from "../me.js";
import { to } from "../route.js";
import { bars } from "../ui/chart.js";
import { badge, code, link, note, table, text } from "../ui/layout.js";
import { who } from "../ui/names.js";

const OUTCOMES = ["OUTCOME_SUCCESS", "OUTCOME_FAILURE", "OUTCOME_DENIED"];

/**
 * @param {string} id
 * @param {import("../html.js").View} label
 * @param {number} [at] The event's time, which finds it faster.
 */
export const eventLink = (id, label, at) => (may("audit.query") ? link(to(["audit", "event", id], { at }), label) : label);

/**
 * Links to the events that a number counts, for those who may read them.
 * @param {import("../route.js").Params} filter
 * @param {import("../html.js").View} label
 */
export const eventsLink = (filter, label) => (may("audit.query") ? link(to(["audit"], filter), label) : label);

/**
 * @param {Api.AuditEvent[]} events
 * @param {string} advice
 */
export const eventTable = (events, advice) =>
  table(
    events,
    [
      ["Time", (event) => eventLink(event.event_id, time(event.timestamp_ms), event.timestamp_ms)],
      ["Action", (event) => code(event.action)],
      ["Outcome", (event) => badge(event.outcome)],
      ["Principal", (event) => who(event.principal_id)],
      ["Resource", (event) => html`${text(event.resource)}${note(event.reason)}`, "wide"],
    ],
    advice,
  );

/**
 * Counts events. One request counts only so many, and the rest follows its cursor.
 * @param {Api.Routes["GET /v1/audit/statistics"][0]} request
 */
export async function count(request) {
  /** @type {Api.AuditCount[]} */
  const counts = [];
  let cursor = "";
  do {
    const page = await api("GET /v1/audit/statistics", { ...request, cursor });
    counts.push(...page.counts);
    cursor = page.next_cursor;
  } while (cursor);
  return counts;
}

/**
 * Draws counts by hour and outcome. Longer ranges get bars of several hours, or of local days.
 * @param {Api.AuditCount[]} counts
 * @param {number} from
 * @param {number} until
 * @param {(from: number, until: number) => string} href
 */
export function histogram(counts, from, until, href) {
  const first = from || counts.reduce((least, one) => Math.min(least, one.start_ms), until);
  const days = Math.ceil((until - first) / DAY / 32) * DAY;
  const width = [HOUR, 2 * HOUR, 6 * HOUR].find((hours) => (until - first) / hours <= 32) ?? days;
  // The Host counts by UTC hours, so a day begins at the first of those after local midnight.
  const start = width < DAY ? Math.floor(first / HOUR) * HOUR : Math.floor(new Date(first).setHours(0, 0, 0, 0) / HOUR) * HOUR;
  const stacks = Array.from({ length: Math.min(Math.floor((until - 1 - start) / width) + 1, 40) }, () => [0, 0, 0]);
  for (const one of counts) {
    const [stack, series] = [stacks[Math.floor((one.start_ms - start) / width)], Math.max(OUTCOMES.indexOf(one.outcome), 0)];
    if (stack) stack[series] = (stack[series] ?? 0) + one.events;
  }
  const labels = new Intl.DateTimeFormat(undefined, width > HOUR ? { month: "short", day: "numeric" } : { timeStyle: "short" });
  const titles = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });
  const bar = (/** @type {number[]} */ values, /** @type {number} */ index) => {
    const at = start + index * width;
    const title = `From ${titles.format(at)}: ${number(sum(values))} events, ${number(values[1] ?? 0)} failed, ${number(values[2] ?? 0)} denied`;
    return { values, title, label: labels.format(at), href: href(Math.max(at, from), Math.min(at + width, until)) };
  };
  return stacks.length > 1 && bars(stacks.map(bar), { accent: "Succeeded", warn: "Failed", bad: "Denied" }, number);
}
