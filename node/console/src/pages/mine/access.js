// A person's access requests, and the list of what they can request.
import { allItems, host } from "../../api.js";
import { time } from "../../format.js";
import { html } from "../../html.js";
import { may, me } from "../../me.js";
import { to } from "../../route.js";
import { action } from "../../ui/form.js";
import { badge, card, code, note, table } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { whyOutdated } from "../approvals/describe.js";

// An administrator lists tools and roles for everybody to request, by naming their owners.

async function unlisted() {
  const all = await allItems("resources", (page) => host("GET /v1/owners", { ...page, orphaned: true }));
  // A request for a tool makes such a role.
  const named = all.filter(({ kind, name }) => kind === "tool" || !name.startsWith("use."));
  return named.map(({ kind, name }) => ({ value: `${kind}:${name}`, label: name, about: kind }));
}

async function deciders() {
  const roles = await allItems("roles", (page) => host("GET /v1/roles", page));
  return roles.map(({ name }) => ({ value: `role:${name}`, label: name }));
}

/** @param {Values} value */
async function setOwners(value) {
  for (const chosen of value.list("access")) {
    const [kind, ...name] = chosen.split(":");
    await host("PUT /v1/owners/{kind}/{name}", { kind, name: name.join(":"), owners: value.list("owners") });
  }
}

const offerButton = () =>
  action({
    label: "Add to this list",
    icon: "add",
    needs: () => may("access.own") && may("role.assign"),
    about: "Everybody who may request access sees the names of these tools and roles, and can ask for them.",
    fields: [
      { name: "access", label: "Tools and roles", type: "picker", required: true, options: unlisted },
      {
        name: "owners",
        label: "Who decides",
        type: "picker",
        required: true,
        options: deciders,
        hint: "Anybody who has one of these roles, and is an approver or an administrator.",
      },
    ],
    run: setOwners,
  });

/** @type {Field[]} */
export const TERMS = [
  { name: "why", label: "Why you need it", required: true },
  { name: "for", label: "For", value: "604800", options: { 86400: "a day", 604800: "a week", 7776000: "90 days", "": "no set time" } },
];

/** @param {Values} value */
export const terms = (value) => ({ justification: value("why"), duration_seconds: Number(value("for")) });

/** @type {Record<string, Tone>} */
const TONES = { PENDING: "warn", GRANTED: "good", REJECTED: "bad" };

/**
 * @param {string} kind "tool" or "role".
 * @param {string} name
 */
export const requestButton = (kind, name) =>
  action({
    label: "Request access",
    title: `Request the ${kind} ${name}`,
    needs: "access.request",
    about: "Its owners decide, or else an administrator.",
    fields: TERMS,
    run: (value) => host("POST /v1/access-requests", { kind, name, ...terms(value) }),
    next: () => to(["mine", "access"]),
  });

async function everything() {
  const [offers, requests] = await Promise.all([
    allItems("access", (page) => host("GET /v1/self/requestable", page)),
    allItems("requests", (page) => host("GET /v1/access-requests", page)),
  ]);
  return { offers, requests };
}

/** @param {Api.AccessRequest} request */
const outdated = ({ approval }) => approval && whyOutdated(approval);

/** @param {Api.AccessRequest} request */
export function requestStatus(request) {
  const why = outdated(request);
  if (why) return html`${badge("outdated", "bad")}${note(why)}`;
  const comment = request.approval?.votes.at(-1)?.comments ?? "";
  return html`${badge(request.status, TONES[request.status] ?? "plain")}${note(comment)}`;
}

/** @param {Api.AccessRequest[]} requests */
const requestList = (requests) =>
  table(
    requests,
    [
      ["Access to", (one) => html`${one.kind} ${code(one.name)}${note(one.justification)}`, "wide"],
      ["For", (one) => one.principal_name],
      ["Asked", (one) => time(one.requested_at_ms)],
      ["Status", requestStatus],
      ["Ends", (one) => time(one.ends_at_ms, "")],
    ],
    "You have requested nothing.",
  );

/**
 * @param {Api.RequestableAccess[]} offers
 * @param {Api.AccessRequest[]} requests
 */
function offerList(offers, requests) {
  const open = requests.filter((one) => one.status === "PENDING" && !outdated(one) && one.principal_id === me.id);
  const pending = new Set(open.map((one) => `${one.kind}:${one.name}`));
  const refused = may("self.read") ? " A tool that your agent was refused can be requested under Calls." : "";
  return table(
    offers,
    [
      ["Name", (one) => html`${code(one.name)}${note(one.description)}`, "wide"],
      ["Kind", (one) => one.kind],
      [
        "Request",
        (one) => (pending.has(`${one.kind}:${one.name}`) ? badge("requested", "info") : requestButton(one.kind, one.name)),
        "buttons",
      ],
    ],
    `Nothing is listed that you lack. An administrator chooses what is listed here.${refused}`,
  );
}

export const access = () =>
  load(
    everything,
    ({ offers, requests }) => html`
      ${card("What you can request", offerList(offers, requests), offerButton())}
      ${card("My requests", requestList(requests))}`,
  );
