// SPDX-License-Identifier: Apache-2.0
// Forbids import cycles between the hand-written files, also if they are only for types.
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import ts from "typescript";

/** Returns the files of one cycle, or an empty list. `sources` has the text of each file by its name. */
function findCycle(sources) {
  const cleared = new Set();
  const visit = (file, path) => {
    if (path.includes(file)) return path.slice(path.indexOf(file));
    if (cleared.has(file) || !sources[file]) return [];
    for (const { fileName } of ts.preProcessFile(sources[file]).importedFiles) {
      const cycle = visit(fileName.replace(/^\.\/(.*)\.js$/, "$1.ts"), [...path, file]);
      if (cycle.length > 0) return cycle;
    }
    cleared.add(file);
    return [];
  };
  const cycles = Object.keys(sources).map((file) => visit(file, []));
  return cycles.find((cycle) => cycle.length > 0) ?? [];
}

test("the files of the package have no import cycle", () => {
  const folder = new URL("../src/", import.meta.url);
  const files = readdirSync(folder).filter((name) => name !== "generated");
  const sources = Object.fromEntries(
    files.map((name) => [name, readFileSync(new URL(name, folder), "utf8")]),
  );

  assert.ok(sources["index.ts"]);
  assert.deepEqual(findCycle(sources), []);
});

test("each kind of import counts", () => {
  for (const back of [
    'import type { A } from "./a.js";',
    'export * from "./a.js";',
    'let a: import("./a.js").A;',
    'await import("./a.js");',
  ])
    assert.deepEqual(findCycle({ "a.ts": 'import "./b.js";', "b.ts": back }), ["a.ts", "b.ts"], back);
});
