// Audit events as lists and histograms, for the pages that show them.

import { allItems, api } from "../api.js";
import { HOUR, MINUTE, number, sum, time } from "../format.js";
import { html } from "../html.js";
import { may } from "../me.js";
import { to } from "../route.js";
import { bars, fitRange } from "../ui/chart.js";
import { code, link, note, table } from "../ui/layout.js";
import { named, who } from "../ui/names.js";
import { plainReason } from "../ui/remedies.js";
import { resourceOf, verbOf } from "./deeds.js";
import { DENIED, outcomeBadge, outcomeOf } from "./outcomes.js";

export const OUTCOMES = ["OUTCOME_SUCCESS", "OUTCOME_FAILURE", "OUTCOME_DENIED"];
/** Without the system's own events: a bridge is denied each tool that is not active yet. @type {Api.EventType[]} */
export const REQUEST_TYPES = [
  "TOOL_INVOCATION",
  "AUTHORIZATION",
  "AUTHENTICATION",
  "SECURITY_ALERT",
  "EVENT_POLICY_VIOLATION",
  "CONFIGURATION_CHANGE",
  "DATA_ACCESS",
  "SESSION_CREATED",
  "SESSION_DESTROYED",
];
/** The most values that one filter takes. */
const FILTER_ENTRIES = 100;
/** The most events that one request returns. */
const PAGE_EVENTS = 1000;
/** The most requests for one page of a list. */
const MAX_ROUNDS = 10;
/** Counts by the hour would draw too few bars for events that are all younger than this. */
const RECENT = 160 * MINUTE;

/**
 * @param {string} id
 * @param {View} label
 * @param {number} [at] The event's time, which finds it faster.
 */
export const eventLink = (id, label, at) => (may("audit.query") ? link(to(["audit", "event", id], { at }), label) : label);

/**
 * Links to the events that a number counts, for those who may read them.
 * @param {Params} filter
 * @param {View} label
 */
export const eventsLink = (filter, label) => (may("audit.query") ? link(to(["audit"], filter), label) : label);

/** @param {string} reason An event's. */
export const reasonNote = (reason) => note(named(plainReason(reason)));

/** @param {Api.AuditEvent} event */
export const timeLink = (event) => eventLink(event.event_id, time(event.timestamp_ms), event.timestamp_ms);

/** @param {Api.AuditEvent} event */
const actor = ({ principal_id, on_behalf_of }) =>
  html`${who(principal_id)}${on_behalf_of && html`<div class="note">for ${who(on_behalf_of)}</div>`}`;

/** One event can stand for many refusals, and an outsider's report can claim anything. @param {Api.AuditEvent} event */
const outcomeCell = (event) =>
  html`${outcomeBadge(event)}${event.count > 1 && note(`${number(event.count)} times`)}${event.external && note("Reported from outside")}`;

/**
 * @param {Api.AuditEvent[]} events
 * @param {string} advice
 */
export const eventTable = (events, advice) =>
  table(
    events,
    [
      ["Time", timeLink],
      ["Action", (event) => html`${code(event.action)}${note(verbOf(event))}`, "whole"],
      ["Outcome", outcomeCell],
      ["Principal", actor],
      ["Resource", (event) => html`${named(resourceOf(event))}${reasonNote(event.reason)}`, "wide"],
    ],
    advice,
    // The filters search the whole log.
    { search: false },
  );

/**
 * Reads the newest events. With `outcome`, it keeps those that the console shows so, and reads on until it has enough.
 * @param {Api.Routes["GET /v1/audit/events"][0] & { limit: number }} request
 * @param {string} outcome
 */
export async function newestEvents(request, outcome) {
  const events = [];
  let cursor = request.cursor ?? "";
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const page = await api("GET /v1/audit/events", { ...request, cursor, newest_first: true });
    events.push(...page.events.filter((event) => !outcome || outcomeOf(event) === outcome));
    cursor = page.next_cursor;
    if (!cursor || events.length >= request.limit) break;
  }
  return { events, next_cursor: cursor };
}

/**
 * Counts events. One request counts only so many, and the rest follows its cursor.
 * @param {Api.Routes["GET /v1/audit/statistics"][0]} request
 */
export async function count(request) {
  return allItems("counts", ({ cursor }) => api("GET /v1/audit/statistics", { ...request, cursor }));
}

/**
 * Moves the calls that the Host held or refused from the failures to the denials. Only they have no version in their resource.
 * @param {Api.AuditCount[]} counts
 * @param {Api.Routes["GET /v1/audit/statistics"][0]} request By which they were counted, grouped by outcome.
 */
export async function withStoppedAsDenied(counts, request) {
  const isFailedCall = (/** @type {Api.AuditCount} */ one) =>
    one.outcome === "OUTCOME_FAILURE" && (Boolean(one.tool) || one.event_type === "TOOL_INVOCATION");
  const failed = counts.filter(isFailedCall);
  if (!failed.length) return counts;
  /** @type {typeof request} */
  const failures = { ...request, "filter.outcomes": ["OUTCOME_FAILURE"], "filter.event_types": ["TOOL_INVOCATION"] };
  const byTool = request.group_by?.includes("AUDIT_GROUP_TOOL") ? failed : await count({ ...failures, group_by: ["AUDIT_GROUP_TOOL"] });
  const resources = [...new Set(byTool.filter((one) => one.tool).map((one) => `tool:${one.tool}`))];
  const keyOf = (/** @type {Api.AuditCount} */ one) => JSON.stringify([one.start_ms, one.principal_id, one.tool]);
  /** @type {Map<string, number>} */
  const stopped = new Map();
  while (resources.length) {
    for (const one of await count({ ...failures, "filter.resources": resources.splice(0, FILTER_ENTRIES) })) {
      stopped.set(keyOf(one), (stopped.get(keyOf(one)) ?? 0) + one.events);
    }
  }
  return counts.flatMap((one) => {
    const left = isFailedCall(one) ? (stopped.get(keyOf(one)) ?? 0) : 0;
    const moved = Math.min(left, one.events);
    if (!moved) return [one];
    stopped.set(keyOf(one), left - moved);
    /** @type {Api.AuditCount} */
    const denied = { ...one, outcome: "OUTCOME_DENIED", events: moved };
    return [{ ...one, events: one.events - moved }, denied];
  });
}

/** @typedef {Pick<Api.AuditCount, "start_ms" | "event_type" | "outcome" | "events">} Count */
/** @typedef {{ counts: Count[], from: number, until: number, events?: Api.AuditEvent[] }} Series With `events`, it has a count for each. */

/**
 * Counts events over time. The Host counts by the hour, so a few events of a short time are read themselves.
 * @param {Omit<Api.Routes["GET /v1/audit/statistics"][0], "group_by">} request
 * @returns {Promise<Series>}
 */
export async function series(request) {
  /** @type {Api.AuditGroup[]} */
  const group_by = ["AUDIT_GROUP_HOUR", "AUDIT_GROUP_EVENT_TYPE", "AUDIT_GROUP_OUTCOME"];
  const counts = await count({ ...request, group_by });
  const hourly = { counts, from: request.start_ms ?? 0, until: request.end_ms || Date.now() };
  const byHour = async () => ({ ...hourly, counts: await withStoppedAsDenied(counts, { ...request, group_by }) });
  const total = sum(counts.map((one) => one.events));
  if (!total || total > PAGE_EVENTS || counts.some((one) => hourly.until - one.start_ms > RECENT)) return byHour();
  const { events, next_cursor } = await api("GET /v1/audit/events", { ...request, newest_first: true, limit: PAGE_EVENTS });
  if (next_cursor) return byHour();
  const single = events.map((event) => ({
    start_ms: event.timestamp_ms,
    event_type: event.event_type,
    outcome: outcomeOf(event),
    events: 1,
  }));
  // The Host's clock may be ahead of the browser's.
  const until = Math.max(hourly.until, ...events.map((event) => event.timestamp_ms + 1));
  return { ...hourly, counts: single, until, events };
}

/**
 * Draws counts by time and outcome, over the part of the range that has events.
 * @param {Series} series
 * @param {(from: number, until: number) => string} href
 */
export function histogram(series, href) {
  const { counts, from, until, events } = series;
  const times = counts.map((one) => one.start_ms);
  const { start, width, count: length } = fitRange(times, { from, until, finest: events ? MINUTE : HOUR });
  const stacks = Array.from({ length }, () => [0, 0, 0]);
  for (const one of counts) {
    const stack = stacks[Math.floor((one.start_ms - start) / width)];
    const outcome = Math.max(OUTCOMES.indexOf(one.outcome), 0);
    if (stack) stack[outcome] = (stack[outcome] ?? 0) + one.events;
  }
  const labels = new Intl.DateTimeFormat(undefined, width > HOUR ? { month: "short", day: "numeric" } : { timeStyle: "short" });
  const titles = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });
  const bar = (/** @type {number[]} */ values, /** @type {number} */ index) => {
    const at = start + index * width;
    const title = `From ${titles.format(at)}: ${number(sum(values))} events, ${number(values[1] ?? 0)} failed, ${number(values[2] ?? 0)} denied or held`;
    return { values, title, label: labels.format(at), href: href(Math.max(at, from), Math.min(at + width, until)) };
  };
  return stacks.length > 1 && bars(stacks.map(bar), { accent: "Succeeded", warn: "Failed", bad: DENIED }, number);
}
