// SPDX-License-Identifier: Apache-2.0
// Builds the package's archive in the working directory, and prints its path for `npm install`.
// It compiles a temporary copy, because this folder may be read-only.
import { execSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const SOURCES = ["README.md", "package.json", "package-lock.json", "tsconfig.json", "src"];
/** Tools of the checks. Some of their dependencies ask for a newer Node than the library needs. */
const NOT_FOR_BUILD = ["@opentelemetry/sdk-trace-node", "eslint", "prettier", "typescript-eslint"];

/** Copies without the permissions, which would make the copy read-only too. */
function copy(from, to) {
  if (!statSync(from).isDirectory()) return writeFileSync(to, readFileSync(from));
  mkdirSync(to);
  for (const name of readdirSync(from)) copy(join(from, name), join(to, name));
}

const work = mkdtempSync(join(tmpdir(), "taffrail-pack-"));
const npm = (command) => execSync(`npm ${command}`, { cwd: work, stdio: ["ignore", 2, 2] });
try {
  for (const name of SOURCES) copy(join(import.meta.dirname, name), join(work, name));
  npm(`pkg delete ${NOT_FOR_BUILD.map((name) => `devDependencies.${name}`).join(" ")}`);
  npm("run prepare"); // with the setting ignore-scripts, `pack` alone would write an empty package
  npm("pkg delete scripts devDependencies");
  npm("pack --loglevel=warn");
  const archive = readdirSync(work).find((name) => name.endsWith(".tgz"));
  copy(join(work, archive), archive);
  console.log(`./${archive}`);
} catch (error) {
  console.error(`taffrail: cannot build the archive: ${error.message}`);
  process.exitCode = 1;
} finally {
  rmSync(work, { recursive: true, force: true });
}
