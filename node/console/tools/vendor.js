// Copies Preact and htm from node_modules to src/vendor, with their licences. With --check, fails if a copy differs.
import { readFileSync, writeFileSync } from "node:fs";

const read = (path) => readFileSync(new URL(`../${path}`, import.meta.url), "utf8");
const script = (path) =>
  read(`node_modules/${path}`)
    .replace('from"preact"', 'from"./preact.js"')
    .replace(/\/\/# sourceMappingURL=.*\n?/, "");
const licence = (name) =>
  `${name} ${JSON.parse(read(`node_modules/${name}/package.json`)).version}\n\n${read(`node_modules/${name}/LICENSE`)}`;

const files = {
  "preact.js": script("preact/dist/preact.mjs"),
  "preact.d.ts": 'export * from "preact";\n',
  "hooks.js": script("preact/hooks/dist/hooks.mjs"),
  "hooks.d.ts": 'export * from "preact/hooks";\n',
  "htm.js": script("htm/dist/htm.mjs"),
  "htm.d.ts": read("node_modules/htm/dist/htm.d.ts"),
  "LICENSES.txt": ["preact", "htm"].map(licence).join("\n\n"),
};
for (const [name, text] of Object.entries(files)) {
  if (!process.argv.includes("--check")) writeFileSync(new URL(`../src/vendor/${name}`, import.meta.url), text);
  else if (read(`src/vendor/${name}`) !== text) throw new Error(`src/vendor/${name} differs from its package: npm run vendor`);
}
