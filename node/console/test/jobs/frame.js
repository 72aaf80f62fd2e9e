// The frame: where people land, the way between tenants, and the parts that the pages share.
import assert from "node:assert/strict";
import { HOSTILE } from "../tenant.js";
import { User } from "../user.js";

/** Runs in the page. Opens a dialog with each kind of field, which answers with what was entered. */
async function openSampler(hostile) {
  const { opened } = await import("/console/ui/form.js");
  const { copyable } = await import("/console/ui/copy.js");
  const { table } = await import("/console/ui/layout.js");
  const prices = [
    { name: "plum", price: "US$1,000.00" },
    { name: hostile.repeat(4), price: "US$20.50" },
    { name: "pear", price: "US$3.00" },
  ];
  const columns = [
    ["Name", (row) => row.name, "wide"],
    ["Price", (row) => row.price, "number"],
  ];
  const fields = [
    { name: "fruit", label: "Fruit", type: "picker", options: async () => prices.map(({ name }) => ({ value: name })) },
    { name: "posted", label: "By post", type: "checkbox" },
    { name: "speed", label: "Speed", options: { slow: "In a week", fast: "Tomorrow" }, when: (value) => value.on("posted") },
    { name: "boxes", label: "Boxes", type: "rows", item: "box", fields: [{ name: "to", label: "To" }] },
  ];
  const run = async (value) => {
    const boxes = value.rows("boxes").map((row) => row("to"));
    return copyable(JSON.stringify({ fruit: value.list("fruit"), speed: value("speed"), boxes }), "the order");
  };
  opened.set({ label: "Order", about: table(prices, columns, "", { search: true, partial: true }), fields, run, shows: true });
}

/** Runs in the page. Goes to an address, and returns what has the focus at the first moment at which a key could arrive there. */
function focusOnArrival(address) {
  const focused = () => `${document.activeElement.tagName} ${document.activeElement.textContent}`;
  const afterThisTask = (resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => resolve(focused());
    port2.postMessage(null);
  };
  location.hash = address;
  return new Promise((resolve) => addEventListener("hashchange", () => afterThisTask(resolve), { once: true }));
}

async function usesTheSharedParts(user) {
  await user.page.evaluate(openSampler, HOSTILE);
  const prices = () => user.scope.locator("td.number").allInnerTexts();
  await user.press("Sort by Price");
  await user.sees("cover only the rows on this page");
  assert.deepEqual(await prices(), ["US$3.00", "US$20.50", "US$1,000.00"]);
  await user.fill({ "Search this list": "PLUM" });
  await user.sees("1 of 3 match");
  assert.deepEqual(await prices(), ["US$1,000.00"]);

  await user.fill({ Fruit: ["pear", "plum"], "By post": true, Speed: "Tomorrow", Boxes: [{ To: "Ada" }, { To: "Bo" }] });
  await user.press("Remove box 1");
  await user.looksAt();
  await user.warned(() => user.press("Cancel"), { discard: false });
  await user.press("Order");
  assert.deepEqual(JSON.parse(await user.copy("the order")), { fruit: ["pear", "plum"], speed: "fast", boxes: ["Bo"] });
}

/** Tabs share the login's cookie. */
async function changesNothingAsAnother(t, tenant) {
  const bea = await tenant.account("bea", ["tenant-admin"]);
  const ann = await tenant.logInAs(t, "ann", ["tenant-admin"]);
  await ann.open("security/risks");
  await ann.press("Contain");
  await ann.fill({ Principal: "dana" });

  const other = Object.assign(new User(), { url: ann.url, page: await ann.page.context().newPage() });
  await other.open("");
  await other.act("Log out");
  await other.logIn(bea.key);
  await other.page.close();

  await ann.press("Contain");
  await ann.sees("bea has logged in in another tab");
  assert.deepEqual((await tenant.ask("GET /v1/threats")).actions, []);
}

export default async function (t, world) {
  const tenant = await world.tenant("frame");
  const erin = await tenant.person("erin");
  const employee = await erin.logIn(t);
  await employee.waitFor(employee.page.getByRole("heading", { level: 1, name: "My tools" }));
  await employee.sees("erin");
  assert.equal(await employee.page.evaluate(focusOnArrival, "#/nowhere"), "H1 Not found");
  await usesTheSharedParts(employee);
  await changesNothingAsAnother(t, tenant);

  const admin = await world.visit(t, world.cluster.key);
  await admin.act("Switch tenant", { Tenant: "frame" });
  await admin.waitFor(admin.page.locator(".tenant").getByText("frame"));
  assert.match(admin.page.url(), /tenant=frame/);
}
