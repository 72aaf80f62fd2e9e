import { api } from "../api.js";
import { time, words } from "../format.js";
import { html } from "../html.js";
import { members, pretty } from "../json.js";
import { may } from "../me.js";
import { here, param } from "../route.js";
import { action, filters } from "../ui/form.js";
import { badge, card, code, inline, link, note, save, table } from "../ui/layout.js";
import { paged } from "../ui/load.js";
import { who } from "../ui/names.js";
import { callout } from "../ui/panels.js";
import { masking } from "./privacy/masking.js";
import { ACTIONS, KINDS } from "./privacy/preview.js";

const inventory = () =>
  paged(
    (page) => api("GET /v1/privacy/inventory", { ...page, tool: param("tool") }),
    ({ flows }) =>
      table(
        flows,
        [
          ["Tool", (flow) => link(here({ tool: flow.tool }), flow.tool)],
          ["Data", (flow) => code(flow.data_type)],
          ["Kind", (flow) => inline(flow.labels.map((label) => KINDS[label] ?? label))],
          ["In", (flow) => flow.direction],
          ["Caller", (flow) => who(flow.principal_id)],
          ["Treatment", (flow) => ACTIONS[flow.action] ?? flow.action],
          [
            "Last seen (UTC)",
            (flow) => new Date(flow.last_day_ms).toLocaleDateString(undefined, { dateStyle: "medium", timeZone: "UTC" }),
            undefined,
            (flow) => flow.last_day_ms,
          ],
        ],
        param("tool")
          ? "Nothing is recorded for a tool of exactly this name."
          : "No personal data was found. Calls are scanned once masking is on, or only recording.",
      ),
  );

/** A token expires with its session, long before its request is due. */
const TOKEN = /^<?[A-Z0-9_]+_[0-9a-f]{16}>?(@|$)/;

const SPELLINGS = "A name, an e-mail address, and a phone number's national and international forms are each a subject of their own.";

const nothingFound = () => callout("warning", "The Host holds nothing under this identifier", `${SPELLINGS} Try the person's others.`);

/** @param {string} why */
const someStay = (why) => callout("warning", "Some of this person's data stay", why);

/** @param {Api.SubjectRequest} request */
const exportData = ({ subject, subject_id, request_id }) =>
  action({
    label: "Export",
    title: `Export the data of ${subject}`,
    needs: "privacy.export",
    about:
      "This saves what the Host holds under this identifier, unmasked, and closes the request. Review the file's needs_review before you pass it on: that part may be about other people.",
    shows: true,
    run: async () => {
      // By its identifier, so that the Host checks whether people share it.
      const pages = [await api("POST /v1/privacy/exports", { subject: !subject || TOKEN.test(subject) ? subject_id : subject })];
      for (let cursor = pages[0]?.next_cursor; cursor; cursor = pages.at(-1)?.next_cursor)
        pages.push(await api("POST /v1/privacy/exports", { subject: subject_id, cursor }));
      /** @type {Record<string, unknown>} */
      const all = {};
      for (const [name, part] of pages.flatMap((page) => Object.entries(page))) {
        const earlier = all[name];
        if (name !== "next_cursor") all[name] = Array.isArray(earlier) ? earlier.concat(part) : (earlier ?? part);
      }
      const reviews = pages.flatMap((page) => page.needs_review ?? []);
      all.needs_review = {
        values: reviews.flatMap((review) => review.values),
        results: reviews.flatMap((review) => review.results),
        events: reviews.flatMap((review) => review.events),
      };
      save(`${request_id}.json`, [pretty(all)]);
      const parts = [...Object.values(all), ...reviews.flatMap(Object.values)];
      return !all.account && !parts.some((part) => Array.isArray(part) && part.length) && nothingFound();
    },
  });

/** @param {Api.SubjectRequest} request */
const erase = ({ subject, subject_id, request_id }) =>
  action({
    label: "Erase",
    title: `Erase the data of ${subject}`,
    needs: "privacy.erase",
    tone: "danger",
    about: "This destroys the subject's key, and can't be undone. You get a signed certificate.",
    shows: true,
    run: async () => {
      const named = !subject || TOKEN.test(subject) ? subject_id : subject;
      const { certificate } = await api("POST /v1/privacy/erasures", { subject: named, reason: `request ${request_id}` });
      save(`${request_id}-certificate.json`, [pretty(certificate)]);
      const { result, still_reversible, kept_for_holds, remains } = members(members(certificate).statement);
      if (kept_for_holds) return someStay("A legal hold on somebody else keeps them. Erase again after the release.");
      if (Array.isArray(still_reversible) && still_reversible.length)
        return someStay("The certificate's still_reversible says which tokens, and why.");
      if (members(remains).no_session) return someStay("No stored call had this identifier. Erase the person's others too.");
      return /^(nothing_found|already_erased)$/.test(String(result)) && nothingFound();
    },
  });

/** @param {Api.SubjectRequest} request */
const decline = ({ request_id }) =>
  action({
    label: "Decline",
    title: "Close the request without carrying it out",
    needs: "privacy.request",
    fields: [{ name: "reason", label: "Reason", required: true }],
    run: (value) => api("POST /v1/privacy/requests/{request_id}/close", { request_id, reason: value("reason") }),
  });

const record = () =>
  action({
    label: "Record a request",
    needs: "privacy.request",
    tone: "primary",
    about: "Its 28 days count from now. Record one that was received earlier on the command line.",
    fields: [
      { name: "subject", label: "Subject", required: true, hint: `What tools know the person by. ${SPELLINGS}` },
      { name: "kind", label: "Asks for", options: { SUBJECT_REQUEST_KIND_EXPORT: "an export", SUBJECT_REQUEST_KIND_ERASE: "an erasure" } },
    ],
    run: (value) =>
      api("POST /v1/privacy/requests", { subject: value("subject"), kind: /** @type {Api.SubjectRequestKind} */ (value("kind")) }),
  });

const requests = () =>
  paged(
    (page) => api("GET /v1/privacy/requests", page),
    (found) =>
      table(
        found.requests,
        [
          ["Subject", (one) => one.subject || "(erased)", "wide"],
          ["Asks for", (one) => words(one.kind)],
          ["State", (one) => html`${badge(one.state)}${note(one.resolution)}`],
          ["Due", (one) => time(one.due_at_ms)],
          [
            "Actions",
            (one) => one.state !== "closed" && [one.kind === "SUBJECT_REQUEST_KIND_ERASE" ? erase(one) : exportData(one), decline(one)],
            "buttons",
          ],
        ],
        "No requests. Record one when a person asks for their data, and its deadline is tracked.",
      ),
  );

/** @type {Page} */
export const privacy = {
  title: "Privacy",
  about: "What is masked, which tools carry personal data, and what its subjects ask for.",
  guide: "privacy",
  views: {
    masking: { label: "Masking", needs: () => may("privacy.read") && may("config.read"), show: masking },
    inventory: {
      label: "Inventory",
      needs: "privacy.read",
      show: () => html`${filters([{ name: "tool", label: "Tool" }])}${card("Inventory", inventory())}`,
    },
    requests: { label: "Subjects' requests", needs: "privacy.read", show: () => card("Subjects' requests", requests(), record()) },
  },
};
