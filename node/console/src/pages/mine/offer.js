// An administrator lists tools and roles for everybody to request, by naming their owners.
import { allPages, host } from "../../api.js";
import { may } from "../../me.js";
import { action } from "../../ui/form.js";

async function unlisted() {
  const pages = await allPages((page) => host("GET /v1/owners", { ...page, orphaned: true }));
  const all = pages.flatMap((page) => page.resources);
  // A request for a tool makes such a role.
  const named = all.filter(({ kind, name }) => kind === "tool" || !name.startsWith("use."));
  return named.map(({ kind, name }) => ({ value: `${kind}:${name}`, label: name, about: kind }));
}

async function deciders() {
  const pages = await allPages((page) => host("GET /v1/roles", page));
  return pages.flatMap((page) => page.roles).map(({ name }) => ({ value: `role:${name}`, label: name }));
}

/** @param {Values} value */
async function setOwners(value) {
  for (const chosen of value.list("access")) {
    const [kind, ...name] = chosen.split(":");
    await host("PUT /v1/owners/{kind}/{name}", { kind, name: name.join(":"), owners: value.list("owners") });
  }
}

export const offerButton = () =>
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
