// A person at Chromium, who uses the keyboard alone. Every page that they look at is checked with axe.
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { AxeBuilder } from "@axe-core/playwright";
import { chromium } from "playwright-core";

export function launch() {
  const found = process.env.PATH.split(":").map((folder) => `${folder}/chromium`);
  return chromium.launch({ executablePath: process.env.AESP_CHROMIUM ?? found.find(existsSync) });
}

export class User {
  /** Script errors, violations of the content policy, alerts, and requests to other hosts. */
  faults = [];

  /** Returns a user at the login page. The test fails if they meet a fault. */
  static async arrive(test, browser, url, options = {}) {
    const user = Object.assign(new User(), { url });
    const context = await browser.newContext({ ignoreHTTPSErrors: true, locale: "en-GB", timezoneId: "Asia/Tokyo", ...options });
    context.setDefaultTimeout(30_000);
    user.page = await context.newPage();
    user.page.on("pageerror", (error) => user.faults.push(error.stack));
    user.page.on("dialog", (dialog) => user.faults.push(dialog.message()));
    user.page.on("console", (line) => /Content Security|Trusted/.test(line.text()) && user.faults.push(line.text()));
    user.page.on("request", (sent) => /^(blob:|https?:\/\/(localhost|127\.0\.0\.1):)/.test(sent.url()) || user.faults.push(sent.url()));
    test.after(async () => {
      await context.close();
      assert.deepEqual(user.faults, []);
    });
    await user.open("");
    return user;
  }

  async logIn(key) {
    await this.press("API key");
    await this.fill({ "API key": key });
    await this.press("Log in");
    await this.page.getByRole("button", { name: "Log out" }).waitFor();
    return this;
  }

  open(path) {
    return this.page.goto(`${this.url}/console/#/${path}`);
  }

  /** The open dialog, or else the page. */
  get scope() {
    return this.page.locator("dialog[open], body:not(:has(dialog[open]))");
  }

  async tabTo(target) {
    await target.waitFor();
    for (let presses = 0; !(await target.evaluate((element) => element === document.activeElement)); presses++) {
      assert(presses < 400, `the keyboard doesn't reach ${target}`);
      await this.page.keyboard.press("Tab");
    }
  }

  /** Presses a button or follows a link; with `row`, the one in the table's row with that text. */
  async press(name, row) {
    const within = row ? this.scope.getByRole("row").filter({ hasText: row }) : this.scope;
    await this.tabTo(
      within
        .getByRole("button", { name, exact: true })
        .or(within.getByRole("link", { name, exact: true }))
        .first(),
    );
    await this.page.keyboard.press("Enter");
  }

  async fill(values) {
    for (const [label, value] of Object.entries(values)) {
      const field = this.scope.getByLabel(label, { exact: true });
      await this.tabTo(field);
      if (await field.evaluate((element) => element.tagName === "SELECT")) await this.page.keyboard.type(value);
      else await this.page.keyboard.press("Control+A").then(() => this.page.keyboard.insertText(value));
    }
  }

  /** Opens an action's dialog, fills it in and confirms it. Then it has closed, or shows `result`. */
  async act(name, values = {}, { row, result } = {}) {
    await this.press(name, row);
    await this.page.getByRole("dialog").waitFor();
    await this.fill(values);
    await this.press(name);
    if (result) {
      await this.sees(result);
      await this.page.keyboard.press("Escape");
    }
    await this.waitFor(this.page.getByRole("dialog"), "detached");
  }

  async waitFor(locator, state) {
    await locator
      .waitFor({ state })
      .catch(async (cause) => assert.fail(`${cause.message}\nThe page shows:\n${await this.scope.innerText()}`));
  }

  async sees(...texts) {
    for (const text of texts) await this.waitFor(this.scope.getByText(text).filter({ visible: true }).first());
  }

  /** Waits for the texts and all else to load, and then finds no error, no planted markup and no violation of WCAG 2.2 AA. */
  async looksAt(...texts) {
    await this.sees(...texts);
    await this.waitFor(this.page.locator(".loading").first(), "detached");
    assert.deepEqual(await this.page.locator(".problem, #planted, body script").allInnerTexts(), []);
    if (process.env.AESP_SCREENSHOTS) await this.page.screenshot({ path: `${process.env.AESP_SCREENSHOTS}/${Date.now()}.png` });
    const rules = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"];
    const { violations } = await new AxeBuilder({ page: this.page }).setLegacyMode().withTags(rules).analyze();
    assert.deepEqual(
      violations.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`)),
      [],
    );
    assert(await this.page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page is wider than the window");
  }

  /** Returns the text of the first file that a step has the browser save. */
  async saved(step) {
    const [download] = await Promise.all([this.page.waitForEvent("download"), step()]);
    return readFileSync(await download.path(), "utf8");
  }
}
