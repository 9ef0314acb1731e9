// SPDX-License-Identifier: Apache-2.0
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { statSync } from "node:fs";
import type { Socket } from "node:net";
import * as path from "node:path";
import { createInterface } from "node:readline";
import * as check from "./checks.js";
import { connect } from "./connect.js";

const START_MS = 300_000; // a clone builds itself first
const STOP_MS = 30_000;
const MAX_LOG_CHARACTERS = 16_000;

/** Real node with a temporary folder and free ports. It stops with the process at the latest. */
export interface TestNode extends AsyncDisposable {
  /** Address for `connect`. */
  readonly bootstrap: string;
  /** Address of the metrics and the health checks. It has no console. */
  readonly http: string;
  /** Creates a topic that no other test has, by default with one partition, and resolves with its name. */
  readonly newTopic: (partitions?: number) => Promise<string>;
  /** Stops the node, and deletes its data. */
  readonly stop: () => Promise<void>;
}

export interface TestNodeOptions {
  /** Settings of the node by their keys. */
  settings?: Record<string, string>;
}

/** Starts a node with the program that the variable TAFFRAIL names, or else `taffrail` on the PATH. */
export async function startNode(given: TestNodeOptions = {}): Promise<TestNode> {
  check.options(given, { settings: check.valuesOf(check.text) });
  const settings = Object.entries(given.settings ?? {}).flatMap(([key, value]) => [
    "--set",
    `${key}=${value}`,
  ]);
  const child = spawn(findProgram(), ["test-node", ...settings], { env: process.env });
  let log = "";
  child.stderr
    .setEncoding("utf8")
    .on("data", (text: string) => (log = (log + text).slice(-MAX_LOG_CHARACTERS)));
  child.on("error", ({ message }) => {
    log = `${message}. Set TAFFRAIL to the folder of a distribution, or put taffrail on the PATH`;
  });
  const pipes = [child.stdin, child.stdout, child.stderr] as Socket[];
  const ended = new Promise<undefined>((resolve) => child.on("close", () => resolve(undefined)));

  async function killUnless<T>(done: Promise<T>, withinMs: number): Promise<T> {
    const timer = setTimeout(() => {
      log += `\nkilled after ${withinMs} ms`;
      child.kill("SIGKILL");
      pipes.forEach((pipe) => pipe.destroy());
    }, withinMs);
    return done.finally(() => clearTimeout(timer));
  }

  function stop(): Promise<void> {
    child.stdin.destroy();
    return killUnless(ended, STOP_MS);
  }

  const ready = new Promise<string>((resolve) =>
    createInterface(child.stdout).on("line", (line) => line.startsWith('{"') && resolve(line)),
  );
  const line = await killUnless(Promise.race([ready, ended]), START_MS);
  if (line === undefined) throw new Error(`the test node did not start: ${log}`);
  [child, ...pipes].forEach((handle) => handle.unref());
  const { bootstrap, http } = JSON.parse(line) as TestNode;
  return {
    bootstrap,
    http,
    newTopic: (partitions = 1) => newTopic(bootstrap, partitions),
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

async function newTopic(bootstrap: string, partitions: number): Promise<string> {
  const [name, client] = [`test-${randomUUID()}`, await connect(bootstrap)];
  await client.createTopic(name, { partitions }).finally(() => client.close());
  return name;
}

function findProgram(): string {
  const named = process.env.TAFFRAIL;
  if (!named) return "taffrail";
  return statSync(named, { throwIfNoEntry: false })?.isDirectory()
    ? path.join(named, "bin", "taffrail")
    : named;
}
