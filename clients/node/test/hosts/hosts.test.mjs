// SPDX-License-Identifier: Apache-2.0
// Tests the package in bundles, in Jest, and on Bun and Deno.
// These tools have their own folder, so that a build does not install them.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, writeFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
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

const ROOT = path.join(import.meta.dirname, "../..");

const PAGES = ["README.md", "../../docs/clients/node.md", "../../docs/reference/node.md"];

/** Returns the examples of the pages as one program with topics of its own, and what it prints. */
function manual() {
  const examples = PAGES.flatMap((page) => {
    const text = readFileSync(path.join(ROOT, page), "utf8");
    const found = [...text.matchAll(/```js\n((?:(?!```)[^])*)```\s+```output\n([^]*?)```/g)];
    assert.ok(found.length > 0, page);
    assert.equal(found.length, text.split("```output").length - 1, page);
    return found;
  });
  const code = examples
    .map(([, each]) => `{\n${each}}`)
    .join("\n")
    .replaceAll(/^import (\{.*\}) from (".*");/gm, "const $1 = await import($2);");
  const names = new Set(
    [...code.matchAll(/(?:(?:createTopic|createQueue|consume)\(|(?:group|deadLetter): )"(.*?)"/g)].map(
      ([, name]) => name,
    ),
  );
  const prefix = `${randomUUID()}-`;
  return {
    code: code
      .replaceAll("localhost:9650", node)
      .replaceAll(/"([\w.-]+)"/g, (all, name) => (names.has(name) ? `"${prefix}${name}"` : all)),
    output: examples.map((each) => each[2]).join(""),
    prefix,
  };
}

// The packages "bun" and "deno" would need their install scripts, and Bun's brings several builds.
for (const [program, ...flags] of [
  ["@oven/bun-linux-x64/bin/bun", "--no-install"],
  ["@deno/linux-x64-glibc/deno", "run", "--allow-all", "--no-lock"],
]) {
  const skip = !node || process.platform !== "linux" || process.arch !== "x64";
  test(`${path.basename(program)} runs the programs of the manual`, { skip }, async (t) => {
    const { code, output, prefix } = manual();
    const file = path.join(ROOT, "build", `${prefix}manual.mjs`);
    writeFileSync(file, code);
    t.after(() => rmSync(file));
    const env = { ...process.env, NO_COLOR: "1", DO_NOT_TRACK: "1", DENO_NO_UPDATE_CHECK: "1" };
    const { stdout } = await promisify(execFile)(
      path.join(import.meta.dirname, "node_modules", program),
      [...flags, file],
      { env, cwd: ROOT, timeout: 60_000 },
    );
    assert.equal(stdout.replaceAll(prefix, ""), output);
  });
}
