// What a principal is, and whether it can act now.
import { words } from "../../format.js";
import { badge } from "../../ui/layout.js";
import { obstacleBadges, obstacles } from "../restrictions.js";

/** @param {Api.Principal} principal */
export const kindOf = ({ type }) => (type === "USER" ? "person" : words(type));

/**
 * Returns why all its requests are refused. Its status stays "active" in the API while it is suspended, and after its end.
 * @param {Api.Principal} [principal]
 * @returns {Obstacle[]}
 */
export function accountObstacles(principal) {
  if (!principal) return [];
  const { status, suspended_until_ms, expires_at_ms } = principal;
  const barred = (/** @type {string} */ label) => [{ label, tone: /** @type {const} */ ("bad"), about: `The account is ${label}.` }];
  if (status !== "PRINCIPAL_ACTIVE") return barred(words(status));
  if (expires_at_ms > 0 && expires_at_ms <= Date.now()) return barred("expired");
  return suspended_until_ms > 0 ? barred("suspended") : [];
}

/**
 * @param {Api.Principal} principal
 * @param {Restrictions} restrictions
 */
export function standing(principal, restrictions) {
  const own = accountObstacles(principal);
  const found = own.length ? own : obstacles(restrictions, { principal: principal.principal_id });
  return obstacleBadges(found) ?? badge(principal.status, restrictions.responses ? undefined : "plain");
}

/**
 * An account that has neither a key, a certificate nor a person can't log in.
 * @param {Api.Principal} principal
 * @returns {Obstacle[]}
 */
export function keyless({ status, api_keys, persons, certificate_identities }) {
  const canLogIn = api_keys.length + persons.length + certificate_identities.length > 0;
  return canLogIn || status !== "PRINCIPAL_ACTIVE" ? [] : [{ label: "no key", tone: "warn", about: "The account has no key." }];
}
