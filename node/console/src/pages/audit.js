import { api, stream } from "../api.js";
import { DAY, HOUR, moment, words } from "../format.js";
import { html } from "../html.js";
import { Problem } from "../http.js";
import { bytes } from "../json.js";
import { may } from "../me.js";
import { here, param, route } from "../route.js";
import { action, filters } from "../ui/form.js";
import { card, link, note, problem, save } from "../ui/layout.js";
import { load, paged } from "../ui/load.js";
import { useEffect, useState } from "../vendor/hooks.js";
import { showEvent } from "./event.js";
import { eventTable, histogram, newestEvents, OUTCOMES, REQUEST_TYPES, series } from "./events.js";
import { outcomeOf, UNSUCCESSFUL } from "./outcomes.js";

const RANGES = new Map(Object.entries({ "1h": HOUR, "24h": DAY, "7d": 7 * DAY, "30d": 30 * DAY, all: 0 }));
const LIVE_ROWS = 200;

/** @param {string[]} names */
const choices = (names) => ({ "": "any", ...Object.fromEntries(names.map((name) => [name, words(name)])) });

/** @type {Field[]} */
const RARE_FIELDS = [
  { name: "principal", label: "Principal" },
  { name: "tool", label: "Tool" },
  { name: "type", label: "Type", options: choices([...REQUEST_TYPES, "SYSTEM_EVENT"]) },
  { name: "action", label: "Action" },
  { name: "session", label: "Session" },
  { name: "correlation", label: "Correlation id" },
  { name: "reads", label: "Show the console's reads", type: "checkbox" },
];

/**
 * A rare field is shown on request, or while the address uses it.
 * @param {Field[]} time The field for the time range, if the view has one.
 */
function eventFilters(...time) {
  /** @type {(field: Field) => Field} */
  const onRequest = (field) => ({ ...field, when: (value) => value.on("more") || param(field.name) !== "" });
  return filters([
    { name: "text", label: "Search", type: "search", placeholder: "A name or a tool" },
    { name: "outcome", label: "Outcome", options: { ...choices(OUTCOMES), OUTCOME_DENIED: "denied or held" } },
    ...time,
    { name: "more", label: "More filters", type: "checkbox" },
    ...RARE_FIELDS.map(onRequest),
  ]);
}

/** Whoever looks for one request wants it, whatever it is. */
const hidesReads = () => !param("reads") && !param("correlation");

/** @param {Api.Outcome} outcome As the console shows it. */
const isWanted = (outcome) => ["", outcome].includes(param("outcome"));

/** Returns the filter of the address, as the API takes it. Its outcomes are the log's, so they admit more than `isWanted`. */
async function filter() {
  const one = (/** @type {string} */ name) => (param(name) ? [param(name)] : []);
  const named = param("principal") && !param("principal").startsWith("prn_");
  const principal = named && (await api("GET /v1/principals/{principal_id}", { principal_id: param("principal") }));
  return {
    "filter.text": param("text"),
    "filter.text_matches_names": may("principal.read"),
    "filter.outcomes": param("outcome") === "OUTCOME_DENIED" ? UNSUCCESSFUL : /** @type {Api.Outcome[]} */ (one("outcome")),
    "filter.event_types": /** @type {Api.EventType[]} */ (one("type")),
    "filter.actions": one("action"),
    "filter.tools": one("tool"),
    "filter.principal_ids": principal ? [principal.principal_id] : one("principal"),
    "filter.session_ids": one("session"),
    "filter.correlation_ids": one("correlation"),
  };
}

/** Returns the time range of the address. Later pages of a list keep the first one's start, which their cursor belongs to. */
function range() {
  const [from, until, length] = [Number(param("from")), Number(param("until")), RANGES.get(param("range") || "24h")];
  if (length === undefined || !(from >= 0 && until >= 0)) throw new Error("the time range in the address can't be read");
  if (until) return { start_ms: from, end_ms: until };
  return { start_ms: (param("cursor") && Number(param("start"))) || (length && Date.now() - length), end_ms: 0 };
}

const exportLog = () =>
  action({
    label: "Export",
    needs: "audit.export",
    about:
      "JSON Lines has every event of the time range with its proofs, to verify offline. The other formats apply the filters, and come with a signed manifest. All include the console's reads. The log has held calls as failures, so “denied or held” exports all failures too.",
    fields: [
      {
        name: "format",
        label: "Format",
        options: { CSV: "CSV", JSON_LINES: "JSON Lines with proofs", OCSF: "OCSF", CEF: "CEF", SYSLOG: "Syslog" },
      },
    ],
    run: async (value) => {
      const format = /** @type {Api.AuditFormat} */ (`AUDIT_FORMAT_${value("format")}`);
      const proofs = format === "AUDIT_FORMAT_JSON_LINES";
      const [parts, manifest] = [/** @type {Blob[]} */ ([]), /** @type {string[]} */ ([])];
      for await (const part of stream("GET /v1/audit/events:export", { format, ...range(), ...(proofs ? {} : await filter()) })) {
        parts.push(new Blob([bytes(part.json_lines || part.data)]));
        if (part.manifest_line) manifest.push(`${part.manifest_line.trimEnd()}\n`);
      }
      const name = `audit.${proofs ? "jsonl" : value("format").toLowerCase()}`;
      save(name, parts);
      if (manifest.length) save(`${name}.manifest`, manifest);
    },
  });

/** To leave out only the console's reads, the Host would have to open each event. So the chart leaves out all that succeeded. */
function chart() {
  const dropsReads = hidesReads() && param("type") !== "DATA_ACCESS";
  const isRead = (/** @type {import("./events.js").Count} */ one) => one.event_type === "DATA_ACCESS" && one.outcome === "OUTCOME_SUCCESS";
  return load(
    async () => series({ ...range(), ...(await filter()), "filter.hide_console_reads": hidesReads() && !dropsReads }),
    (all) => {
      const counts = all.counts.filter((one) => isWanted(one.outcome) && !(dropsReads && isRead(one)));
      const bars = counts.length > 0 && histogram({ ...all, counts }, (from, until) => here({ from, until }));
      return bars && html`${bars}${dropsReads && note("The chart leaves out successful reads.")}`;
    },
    { address: here({ start: "" }) },
  );
}

const namesNote = () =>
  param("text") &&
  !may("principal.read") &&
  note("This search leaves out the names of principals, which need the permission principal.read.");

function search() {
  const options = { "1h": "last hour", "24h": "last 24 hours", "7d": "last 7 days", "30d": "last 30 days", all: "all time" };
  const [from, until] = [Number(param("from")), Number(param("until"))];
  const narrowed = from >= 0 && until > 0 && until < 8e15 && from < until;
  const events = paged(
    async (page) => {
      const asked = range();
      const wanted = { ...(await filter()), "filter.hide_console_reads": hidesReads() };
      const found = await newestEvents({ ...page, ...asked, ...wanted }, param("outcome"));
      return { ...found, keep: { start: asked.start_ms } };
    },
    ({ events, next_cursor }) =>
      eventTable(events, next_cursor ? "None on this page." : "No events match. Widen the time range, or remove a filter."),
  );
  const title = narrowed ? html`${moment(from)} to ${moment(until)} ${link(here({ from: "", until: "" }), "Clear")}` : "Events";
  return html`
    ${narrowed ? eventFilters() : eventFilters({ name: "range", label: "Time", value: "24h", options })}
    ${card(title, html`${namesNote()}${chart()}${events}`, exportLog())}`;
}

/** Shows events as they are committed. After a lost connection it goes on from its cursor, at any node. */
function Tail() {
  const [events, setEvents] = useState(/** @type {Api.AuditEvent[]} */ ([]));
  const [error, setError] = useState(/** @type {unknown} */ (undefined));
  const [paused, setPaused] = useState(/** @type {Api.AuditEvent[] | undefined} */ (undefined));
  useEffect(() => {
    const stop = new AbortController();
    let [cursor, start_ms] = ["", Date.now()];
    const follow = async () => {
      try {
        const wanted = { ...(await filter()), "filter.hide_console_reads": hidesReads() };
        for await (const part of stream("GET /v1/audit/events:follow", { ...wanted, cursor, start_ms }, stop.signal)) {
          [cursor, start_ms] = [part.cursor, 0];
          setError(undefined);
          const newest = part.events.filter((event) => isWanted(outcomeOf(event))).reverse();
          if (newest.length) setEvents((old) => [...newest, ...old].slice(0, LIVE_ROWS));
        }
      } catch (error) {
        if (stop.signal.aborted) return;
        // A stream ends with its access token, and the next request has a new one.
        const expired = error instanceof Problem && error.body.status === 401;
        if (!expired) setError(error);
        if (!expired && !(error instanceof Problem && error.passes)) return;
      }
      setTimeout(() => stop.signal.aborted || follow(), 1000);
    };
    setEvents([]);
    follow();
    return () => stop.abort();
  }, [route.value]);
  const toggle = html`<button type="button" onClick=${() => setPaused(paused ? undefined : events)}>${paused ? "Resume" : "Pause"}</button>`;
  return card(
    `The last ${LIVE_ROWS} events`,
    html`${error && problem(error)}${eventTable(paused ?? events, "Waiting for events. They appear as they are recorded.")}`,
    toggle,
  );
}

/** @type {Page} */
export const audit = {
  title: "Audit",
  about: "Every call, decision and change, in a log that can be proved.",
  guide: "audit",
  views: {
    search: { label: "Search", needs: "audit.query", show: search },
    live: { label: "Live", needs: "audit.query", show: () => html`${eventFilters()}<${Tail} />` },
    event: { needs: "audit.query", show: showEvent },
  },
};
