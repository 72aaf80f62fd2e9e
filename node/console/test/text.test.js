// What a reader can't see is named, and emoji stay whole.
import assert from "node:assert/strict";
import { test } from "node:test";
import { visible } from "../src/format.js";

test("invisible characters are named", () => {
  assert.equal(visible("a\u3164\ufe01\u{e0101}\u034f\u2800\u202e"), "a⟨U+3164⟩⟨U+FE01⟩⟨U+E0101⟩⟨U+034F⟩⟨U+2800⟩⟨U+202E⟩");
  assert.equal(visible("1\ufe0f a\u200db\r\n\t"), "1⟨U+FE0F⟩ a⟨U+200D⟩b\r\n\t");
});

test("emoji stay, and hide nothing", () => {
  const scotland = "🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}";
  for (const emoji of ["⚠\ufe0f", "1\ufe0f\u20e3", "👩🏽\u200d💻", "🏳\ufe0f\u200d🌈", scotland]) assert.equal(visible(emoji), emoji);
  assert.equal(visible("⚠\ufe0f\ufe0f"), "⚠\ufe0f⟨U+FE0F⟩");
  assert.equal(visible("🏴\u{e0067}\u{e007f}"), "🏴⟨U+E0067⟩⟨U+E007F⟩");
});
