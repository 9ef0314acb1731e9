// SPDX-License-Identifier: Apache-2.0
import { constants, runInThisContext } from "node:vm";
import { gzipSync } from "node:zlib";
import { Compression } from "./generated/taffrail/v1/records_pb.js";
import type { Settings } from "./options.js";

export interface Codec {
  id: Compression;
  compress(plain: Uint8Array): Uint8Array;
}

interface ZstdModule {
  Zstd: { load(): Promise<Pick<Codec, "compress">> };
}

export async function loadCodec(name: Settings["compression"]): Promise<Codec | undefined> {
  if (name === "none") return undefined;
  if (name === "gzip") return { id: Compression.GZIP, compress: gzipSync };
  const zstd = await (await importZstd()).Zstd.load();
  return { id: Compression.ZSTD, compress: (plain) => zstd.compress(plain) };
}

/** Loads zstd as WebAssembly, because the zlib of Node 20 lacks it. */
async function importZstd(): Promise<ZstdModule> {
  try {
    return await import("@hpcc-js/wasm-zstd");
  } catch (error) {
    if (!(error as NodeJS.ErrnoException).code?.startsWith("ERR_VM_DYNAMIC_IMPORT")) throw error;
    // By default, Jest runs modules without a loader for ES modules.
    return runInThisContext('import("@hpcc-js/wasm-zstd")', {
      filename: __filename,
      importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
    }) as Promise<ZstdModule>;
  }
}
