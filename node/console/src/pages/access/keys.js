// An account's API keys.
import { api } from "../../api.js";
import { time } from "../../format.js";
import { html } from "../../html.js";
import { clientConfig } from "../../ui/client-config.js";
import { copyable } from "../../ui/copy.js";
import { action } from "../../ui/form.js";
import { card, note, table } from "../../ui/layout.js";
import { callout } from "../../ui/panels.js";

const COARSE =
  "A key's use is noted at most once an hour, so it may have been used up to an hour later. Tokens that it got earlier don't count.";
const ENDS_LOGINS = "If it ends now, so do all logins of the account.";
const OVERLAPS = { 0: "now", 3600: "in an hour", 86400: "in a day", 604800: "in a week" };

/**
 * @param {string} key
 * @param {string} next
 * @param {View} [more]
 */
export const keyView = (key, next, more) =>
  html`<div class="stack">${callout("warning", "Copy the API key now", `It is never shown again. ${next}`)}${copyable(key, "the key")}${more}</div>`;

/** @param {{ api_key: string }} made */
export const newKey = ({ api_key }) => keyView(api_key, "The configuration below holds it too.", clientConfig("", api_key));

/** @param {Api.Principal} principal */
function issue({ principal_id, name, api_keys }) {
  const label = api_keys.length ? "Rotate key" : "Create key";
  return action({
    label,
    title: `${label} for ${name}`,
    icon: "key",
    needs: "principal.rotate_key",
    about: api_keys.length > 1 && "An account has two keys at most, so the old key of the last rotation ends now.",
    fields: api_keys.length ? [{ name: "overlap", label: "The current key ends", options: OVERLAPS, hint: ENDS_LOGINS }] : [],
    shows: true,
    wide: true,
    run: async (value) => {
      const request = { principal_id, overlap_seconds: Number(value("overlap")) };
      return newKey(await api("POST /v1/service-accounts/{principal_id}:rotate-key", request));
    },
  });
}

/** @param {Api.Principal} principal */
export function keysOf(principal) {
  const { principal_id, name, api_keys, expires_at_ms } = principal;
  const nameOf = (/** @type {Api.ApiKeyDates} */ key) => (key.expires_at_ms ? "Old key" : "Current key");
  const endOf = (/** @type {Api.ApiKeyDates} */ key) => Math.min(key.expires_at_ms, expires_at_ms) || key.expires_at_ms || expires_at_ms;
  const afterwards = api_keys.length > 1 ? "Clients with the other key log in again." : "The account then has no key, and keeps its roles.";
  const revoke = (/** @type {Api.ApiKeyDates} */ key) =>
    action({
      label: "Revoke",
      title: `Revoke the ${nameOf(key).toLowerCase()} of ${name}`,
      needs: "principal.revoke_key",
      tone: "danger",
      about: `The key and the account's logins stop working at once. ${afterwards}`,
      run: () => api("DELETE /v1/service-accounts/{principal_id}/keys/{key_id}", { principal_id, key_id: key.key_id }),
    });
  const rows = table(
    api_keys,
    [
      ["Key", nameOf],
      ["Created", (key) => time(key.created_at_ms)],
      ["Last used", (key) => time(key.last_used_at_ms)],
      ["Ends", (key) => time(endOf(key))],
      ["Actions", revoke, "buttons"],
    ],
    "It has no API key.",
  );
  const usesKeys = api_keys.length > 0 || !principal.persons.length;
  return (
    usesKeys && card("API keys", [rows, api_keys.length > 0 && note(COARSE)], principal.status !== "PRINCIPAL_REVOKED" && issue(principal))
  );
}
