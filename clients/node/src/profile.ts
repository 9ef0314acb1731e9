// SPDX-License-Identifier: Apache-2.0
import { existsSync, lstatSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import * as path from "node:path";
import { parseDocument } from "yaml";
import type { Credentials } from "./options.js";

const FILES = { tlsCa: "tls-ca", tlsCert: "tls-cert", tlsKey: "tls-key", tokenFile: "token-file" } as const;
const IN_MEMORY = [
  ["tlsCa", "tlsCaPem"],
  ["tlsCert", "tlsCertPem"],
  ["tlsKey", "tlsKeyPem"],
  ["tokenFile", "token"],
] as const;
const IDENTITY = ["tlsCert", "tlsCertPem", "tlsKey", "tlsKeyPem", "tokenFile", "token"] as const;
const KEYS: string[] = ["bootstrap", ...Object.values(FILES), "rack"];
const ADDRESS = /^(?:\[[0-9A-Za-z:.%]+\]|[\w.-]+):(\d{1,5})$/;
const FILE_VARIABLE = "TAFFRAIL_CLIENT_CONFIG";
const PROFILE_VARIABLE = "TAFFRAIL_PROFILE";

type Environment = Record<string, string | undefined>;

export interface Profile {
  addresses: string[];
  files: Credentials;
  rack?: string;
}

/** Completes the caller's arguments as the command line does. An address without a name needs no more. */
export function resolveProfile(
  bootstrap: string | undefined,
  name: string | undefined,
  given: Credentials,
  environment: Environment,
): Profile {
  const [address, found, rack] =
    bootstrap === undefined || name ? load(bootstrap, name, environment) : [bootstrap, {}];
  const files = { ...given, ...merge(given, found) };
  for (const [file, memory] of IN_MEMORY) {
    if (given[memory] === "") throw new TypeError(`${memory} is empty`);
    if (given[file] && given[memory]) throw new TypeError(`set ${file} or ${memory}, but not both`);
  }
  if (!(files.tlsCert || files.tlsCertPem) !== !(files.tlsKey || files.tlsKeyPem))
    throw new Error("tls-cert and tls-key belong together: set both or none");
  const addresses = address.split(",").map((each) => each.trim());
  for (const each of addresses) {
    const port = Number(ADDRESS.exec(each)?.[1]);
    if (!(port > 0 && port < 65536))
      throw new Error(`expected host:port or [IPv6]:port, but found "${each}"`);
  }
  return { addresses, files, rack };
}

/** Takes the CAs and the identity from the first that has them. Never mixes two identities. */
function merge(first: Credentials, second: Credentials): Credentials {
  const { tlsCert, tlsKey, tokenFile } = IDENTITY.some((option) => first[option]) ? first : second;
  return { tlsCa: first.tlsCaPem ? undefined : first.tlsCa || second.tlsCa, tlsCert, tlsKey, tokenFile };
}

function credentials(find: (key: string) => string | undefined): Credentials {
  return Object.fromEntries(Object.entries(FILES).map(([option, key]) => [option, find(key)]));
}

function load(
  bootstrap: string | undefined,
  name: string | undefined,
  all: Environment,
): [address: string, files: Credentials, rack?: string] {
  const variables = Object.fromEntries(Object.entries(all).filter(([, value]) => value?.trim()));
  const home = variables.HOME ?? homedir();
  const usual = path.join(variables.XDG_CONFIG_HOME ?? path.join(home, ".config"), "taffrail", "config.yaml");
  const wanted = name || variables[PROFILE_VARIABLE];
  const file = new ProfileFile(
    variables[FILE_VARIABLE] ?? usual,
    Boolean(wanted ?? variables[FILE_VARIABLE]),
  );
  const stored = wanted || file.names.includes("default") ? file.profile(wanted ?? "default") : undefined;
  const overrides = name ? {} : variables; // they may belong to another cluster
  const address = bootstrap ?? overrides.TAFFRAIL_BOOTSTRAP;
  if (address === undefined && !wanted) file.requireNoDoubt(all);
  if (address === undefined && stored && !stored.bootstrap) {
    throw new Error(`${file.path}: the profile "${wanted ?? "default"}" has no bootstrap`);
  }
  const locate = (text: string | undefined): string | undefined =>
    text?.startsWith("~/")
      ? path.join(home, text.slice(2))
      : text && path.resolve(path.dirname(file.path), text);
  return [
    address ?? stored?.bootstrap ?? "localhost:9650",
    merge(
      credentials((key) => overrides[`TAFFRAIL_CLIENT_${key.toUpperCase().replace("-", "_")}`]),
      credentials((key) => locate(stored?.[key])),
    ),
    overrides.TAFFRAIL_CLIENT_RACK?.trim() ?? stored?.rack,
  ];
}

class ProfileFile {
  readonly names: string[];
  readonly #profiles: Record<string, unknown>;

  constructor(
    readonly path: string,
    required: boolean,
  ) {
    const exists = required || lstatSync(path, { throwIfNoEntry: false });
    const text = exists ? readFileSync(path, "utf8").replace(/\r\n?/g, "\n") : ""; // the parser misses a lone CR
    const document = parseDocument(text, { schema: "failsafe", merge: true });
    const [error] = document.errors; // its message quotes the file, which may be a secret
    if (error) throw new Error(`${path} is not valid YAML: line ${error.linePos?.[0].line}: ${error.code}`);
    this.#profiles = this.#mapping(document.toJS());
    this.names = Object.keys(this.#profiles);
  }

  #mapping(value: unknown): Record<string, unknown> {
    if (value && (typeof value !== "object" || Array.isArray(value))) {
      throw new Error(`${this.path} must contain names of profiles, each with its keys below`);
    }
    return (value || {}) as Record<string, unknown>;
  }

  profile(name: string): Record<string, string> {
    if (!this.names.includes(name)) {
      throw new Error(`${this.path} has no profile "${name}", only [${this.names.join(", ")}]`);
    }
    const values: Record<string, string> = {};
    for (const [key, value] of Object.entries(this.#mapping(this.#profiles[name]))) {
      const place = `${this.path}, profile "${name}"`;
      if (!KEYS.includes(key)) throw new Error(`${place}: there is no key "${key}", only ${KEYS.join(", ")}`);
      const items: unknown[] = Array.isArray(value) && key === "bootstrap" ? value : [value ?? ""];
      if (!items.every((item) => typeof item === "string")) throw new Error(`${place}: ${key} must be text`);
      const text = items.join(",").trim();
      if (!["", "~", "null"].includes(text)) values[key] = text;
    }
    return values;
  }

  /** Fails at any sign that another cluster was meant than the default one. */
  requireNoDoubt(environment: Environment): void {
    const others = this.names.filter((name) => name !== "default");
    for (const [variable, choices] of [
      [FILE_VARIABLE, this.names] as const,
      [PROFILE_VARIABLE, others] as const,
    ]) {
      if (choices.length > 0 && environment[variable]?.trim() === "") {
        throw new Error(`${variable} is empty, so it is unclear which cluster is meant`);
      }
    }
    if (this.names.includes("default")) return;
    this.names.forEach((name) => this.profile(name)); // finds profiles that are one level too deep
    if (environment[FILE_VARIABLE]?.trim() || this.names.some((name) => name.toLowerCase() === "default")) {
      this.profile("default");
    }
    const misnamed = path.join(path.dirname(this.path), "config.yml");
    if (this.names.length === 0 && existsSync(misnamed)) {
      throw new Error(`${misnamed} is not read: rename it to config.yaml`);
    }
  }
}
