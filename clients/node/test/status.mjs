// SPDX-License-Identifier: Apache-2.0
import { create } from "@bufbuild/protobuf";
import { anyPack } from "@bufbuild/protobuf/wkt";
import { status } from "@grpc/grpc-js";
import {
  DebugInfoSchema,
  ErrorInfoSchema,
  RetryInfoSchema,
} from "../build/generated/google/rpc/error_details_pb.js";

/** Returns a status as a broker sends it, with one detail that the package does not know. */
export function statusOf(reason, code, retriable = false) {
  const pack = (schema, fields) => anyPack(schema, create(schema, fields));
  const details = [pack(DebugInfoSchema, {})];
  if (reason !== code) details.push(pack(ErrorInfoSchema, { domain: "taffrail.io", reason }));
  if (retriable) details.push(pack(RetryInfoSchema, { retryDelay: {} }));
  return { code: status[code], message: "", details };
}
