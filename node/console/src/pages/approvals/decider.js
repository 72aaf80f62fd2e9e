// The platform's administrators can't see a tenant's held calls. They can create an account that does.
import { api } from "../../api.js";
import { html } from "../../html.js";
import { copyable } from "../../ui/copy.js";
import { action } from "../../ui/form.js";
import { callout } from "../../ui/panels.js";

/** @param {Values} value */
async function create(value) {
  const { api_key } = await api("POST /v1/service-accounts", { name: value("name"), roles: ["tenant-admin"] });
  const next = "It is never shown again. Log out, or open a private window, and log in with it under API key. Then open Approvals.";
  return html`<div class="stack">${callout("warning", "Copy the API key now", next)}${copyable(api_key, "the key")}</div>`;
}

const createDecider = () =>
  action({
    label: "Create an administrator",
    icon: "add",
    needs: "principal.create",
    about: "The account gets the role tenant-admin. With it, it decides on held calls and manages the whole tenant.",
    fields: [{ name: "name", label: "Name", required: true, value: "call-approver", hint: "Lower-case letters, digits and . _ @ -" }],
    confirm: "Create",
    shows: true,
    run: create,
  });

/** @param {string} title */
export const onlyTheTenantDecides = (title) =>
  callout("info", title, "Only the tenant's own people and accounts see held calls. Log in as one that may decide.", createDecider());
