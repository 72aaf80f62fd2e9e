// People do their jobs in the browser. Each file in jobs/ exports one function, `(t, world)`; they share a node and a browser.
// AESP_JOB=NAME, or --test-name-pattern=NAME, runs only jobs/NAME.js.
import { readdirSync } from "node:fs";
import { after, test } from "node:test";
import { World } from "./world.js";

const world = await World.start();
after(() => world.browser.close());

const files = readdirSync(new URL("jobs/", import.meta.url)).filter((file) => file.endsWith(".js"));
const names = files.map((file) => file.slice(0, -".js".length));
for (const name of process.env.AESP_JOB?.split(",") ?? names) {
  test(name, async (t) => {
    const job = await import(`./jobs/${name}.js`);
    await job.default(t, world);
  });
}
