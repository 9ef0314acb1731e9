// SPDX-License-Identifier: Apache-2.0
// Tests the package in bundles and in Jest. These tools have their own folder, so that a build does not install them.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { test } from "node:test";
import { build } from "esbuild";
import { node, runNode } from "../support.mjs";

const REQUIRE =
  "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);";

for (const [format, name, js] of [
  ["cjs", "main.cjs", ""],
  ["esm", "main.mjs", REQUIRE],
]) {
  test(`a bundle works by itself as ${format}`, { skip: !node }, async (t) => {
    const folder = mkdtempSync(path.join(tmpdir(), "bundle"));
    t.after(() => rmSync(folder, { recursive: true }));
    const contents = 'require("./application.cjs").roundTrip(process.argv[2]).then(console.log)';
    const stdin = { contents, resolveDir: import.meta.dirname };
    await build({
      stdin,
      bundle: true,
      minify: true,
      platform: "node",
      format,
      banner: { js },
      outfile: path.join(folder, name),
    });
    assert.deepEqual(await runNode([name, node], folder), {
      stdout: "1000 UNKNOWN_TOPIC true\n",
      stderr: "",
    });
  });
}

test(
  "Jest runs a test node and a client, and finds no open handle",
  { skip: !process.env.TAFFRAIL },
  async () => {
    const config = JSON.stringify({ testMatch: ["**/*.spec.cjs"], transform: {} }); // as for files in node_modules
    const { stdout } = await runNode(
      ["node_modules/jest/bin/jest.js", "--detectOpenHandles", "--json", "--config", config],
      import.meta.dirname,
    );
    const { numPassedTests, openHandles } = JSON.parse(stdout);
    assert.deepEqual([numPassedTests, openHandles], [1, []]);
  },
);
