// The list of people and accounts.
import { api } from "../../api.js";
import { time } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { card, inline, link, note, table, text } from "../../ui/layout.js";
import { load, paged } from "../../ui/load.js";
import { readRestrictions } from "../restrictions.js";
import { hasEnded } from "./assign.js";
import { giveAccess } from "./give.js";
import { kindOf, standing } from "./standing.js";

/** @param {Api.Principal} principal */
function named({ principal_id, name, persons }) {
  const title = may("principal.read") ? link(to(["access", "principal", principal_id]), name) : text(name);
  return html`${title}${note(persons[0]?.display_name || persons[0]?.email || "")}`;
}

/** @param {Api.Principal} principal */
function rolesOf({ assignments, persons }) {
  const own = assignments.filter((one) => !hasEnded(one)).map((one) => (one.condition ? `${one.role} (conditional)` : one.role));
  const groups = persons.flatMap((person) => person.groups);
  const more = groups.length > 3 ? ` and ${groups.length - 3} more` : "";
  return html`${inline(own)}${groups.length > 0 && note(`Member of ${groups.slice(0, 3).join(", ")}${more}`)}`;
}

/**
 * @param {Api.ListPrincipalsResponse} found
 * @param {Restrictions} restrictions
 */
const rows = ({ principals }, restrictions) =>
  table(
    principals.toSorted((left, right) => left.name.localeCompare(right.name)),
    [
      ["Name", named],
      ["Type", kindOf],
      ["Status", (one) => standing(one, restrictions)],
      ["Roles", rolesOf, "wide"],
      ["Created", (one) => time(one.created_at_ms)],
    ],
    "Nobody yet. Choose Give access to create an account for your first agent.",
  );

/** @param {Restrictions} restrictions */
const listed = (restrictions) =>
  paged(
    (page) => api("GET /v1/principals", page),
    (found) => rows(found, restrictions),
    { limit: 200 },
  );

export const principals = () => card("People and accounts", load(readRestrictions, listed), giveAccess("principal"));
