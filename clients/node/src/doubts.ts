// SPDX-License-Identifier: Apache-2.0
// Warnings about input that is probably a mistake, but with which released programs run.
import { types } from "node:util";
import type { TopicDescription } from "./generated/taffrail/v1/admin_service_pb.js";
import type { Log } from "./log.js";
import type { ConnectOptions, Settings, Start, TopicOptions } from "./options.js";
import type { Profile } from "./profile.js";

const DAY_MS = 86_400_000;
const SHORTEST_TIMEOUT_MS = 100;
const RACK = "TAFFRAIL_CLIENT_RACK";
const CREDENTIALS = ["TLS_CA", "TLS_CERT", "TLS_KEY", "TOKEN_FILE"].map((each) => `TAFFRAIL_CLIENT_${each}`);
const VARIABLES = ["TAFFRAIL_BOOTSTRAP", "TAFFRAIL_PROFILE", "TAFFRAIL_CLIENT_CONFIG", RACK, ...CREDENTIALS];
const SIMILAR = /^TAFFRAIL_(CLIENT|BOOT|PROF)(?!.*_(PORT|SERVICE))/; // not those of Kubernetes

/** Accepts the years 1973 to 5138. The present is outside of them in any other unit. */
export function isUsualTime(ms: number): boolean {
  return ms >= 1e11 && ms < 1e14;
}

export function ofZero(log: Log, name: string, value: number | undefined): void {
  if (value === 0)
    log.once(`${name} is 0, which stands for the default: leave it out, or pass a value above 0`);
}

export function ofTimeout(log: Log, name: string, ms: number | undefined): void {
  ofZero(log, name, ms);
  if (ms && ms < SHORTEST_TIMEOUT_MS)
    log.once(`${name} is ${ms}, which counts as milliseconds, not as seconds`);
}

export function ofStart(log: Log, name: string, start: Start | undefined): void {
  if (types.isDate(start) && start.getTime() > DAY_MS && !isUsualTime(start.getTime()))
    log.once(`${name} is in the year ${start.getUTCFullYear()}: a Date takes milliseconds since 1970`);
  if (typeof start !== "number") return;
  if (Object.is(start, -0))
    log.once(`${name} is -0, which counts as offset 0: for no old records, pass "latest"`);
  if ([start, start * 1_000].some((ms) => Math.abs(ms - Date.now()) < 365 * DAY_MS))
    log.once(`${name} looks like a time, but a number counts as an offset: pass a Date`);
}

export function ofSettings(log: Log, given: ConnectOptions, settings: Settings): void {
  for (const name of ["deliveryTimeoutMs", "requestTimeoutMs", "connectTimeoutMs"] as const)
    ofTimeout(log, name, given[name]);
  if (settings.lingerMs >= settings.deliveryTimeoutMs)
    log.once("lingerMs is not below deliveryTimeoutMs, so records can fail unsent");
  if (given.batchBytes && given.batchBytes > settings.bufferBytes)
    log.once("batchBytes is above bufferBytes, so no batch reaches that size");
  for (const name of ["connectTimeout", "connectTimeoutMs"] as const)
    if (given[name] && given.waitForBroker === false)
      log.once(`${name} has no effect with waitForBroker: false`);
}

/** Names the variables that are misspelt, and those that the call has neither read nor replaced. */
export function ofVariables(log: Log, environment: NodeJS.ProcessEnv, { files, rack }: Profile): void {
  const unused = [...(Object.values(files).some(Boolean) ? [] : CREDENTIALS), ...(rack ? [] : [RACK])];
  for (const [name, value] of Object.entries(environment)) {
    if (SIMILAR.test(name) && !VARIABLES.includes(name))
      log.once(`${name} is ignored: clients read only ${VARIABLES.join(", ")}`);
    if (unused.includes(name) && value?.trim())
      log.once(`${name} is ignored, because connect has an address or a profile`);
  }
}

/** Compares the options with a topic that exists. Only brokers can read values with a unit. */
export function ofExistingTopic(log: Log, wanted: TopicOptions, found: TopicDescription): void {
  const rows: [name: string, asked: string | number, has?: string | number][] = [
    ["partitions", wanted.partitions ?? 0, found.partitions.length],
    ["replicas", wanted.replicas ?? 0, found.replicationFactor],
  ];
  for (const [key, value] of Object.entries<string | number>(wanted.config ?? {})) {
    if (!/^[\d.]+ ?[A-Za-z]+$/.test(String(value)))
      rows.push([key, String(value), found.configs.find((each) => each.name === key)?.value]);
  }
  const other = rows.flatMap(([name, asked, has]) =>
    asked && asked !== has ? `${name} is ${has}, not ${asked}` : [],
  );
  if (other.length > 0) log.once(`topic ${found.topic} exists and stays as it is: ${other.join("; ")}`);
}
