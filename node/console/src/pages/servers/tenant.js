// Tenants, for the platform's administrators. Servers belong into one, and not into the platform's own.
import { allItems, host } from "../../api.js";
import { isOwnTenant, may, me } from "../../me.js";
import { route, to } from "../../route.js";
import { action } from "../../ui/form.js";

/** Whether the platform's own tenant is shown. Only its principals can have this permission. */
export const isAtPlatform = () => may("tenant.create") && isOwnTenant();

export async function otherTenants() {
  const listed = await allItems("tenants", (page) => host("GET /v1/tenants", page));
  return listed.filter((tenant) => tenant.status !== "TENANT_DELETED" && tenant.name !== me.tenant);
}

/** @param {"primary"} [tone] */
export const createTenant = (tone) =>
  action({
    label: "Create a tenant",
    icon: "add",
    needs: "tenant.create",
    tone,
    about: "A tenant has its own servers, accounts, policies and audit log. One is enough for most organisations.",
    fields: [
      { name: "name", label: "Name", required: true, placeholder: "acme", hint: "Small letters, digits and hyphens. It can't be changed." },
      { name: "display", label: "Display name" },
    ],
    confirm: "Create",
    run: (value) => host("POST /v1/tenants", { name: value("name"), display_name: value("display") }),
    next: (value) => to(route.value.path.slice(0, 1), { tenant: value("name") }),
  });
