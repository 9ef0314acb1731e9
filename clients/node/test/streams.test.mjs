// SPDX-License-Identifier: Apache-2.0
// Tests connections that are still being opened when a producer becomes idle or ends.
import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { createServer } from "node:net";
import { test } from "node:test";
import { credentials, Metadata } from "@grpc/grpc-js";
import { AdminService } from "taffrail/v1/admin_service_pb";
import { Channel } from "../build/channel.js";

test("a connection that succeeds after the end of its channel is closed unused", async (t) => {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => void server.close());
  const channel = new Channel(`127.0.0.1:${server.address().port}`, credentials.createSsl(), new Metadata());
  const destroy = () => channel.destroy();
  subscribe("net.client.socket", destroy);
  t.after(() => unsubscribe("net.client.socket", destroy));

  const [[socket]] = await Promise.all([
    once(server, "connection"),
    assert.rejects(channel.unary(AdminService.method.listTopics, {}, 60_000)),
  ]);
  t.after(() => socket.destroy());

  assert.deepEqual(await Promise.race([once(socket, "end"), once(socket, "data")]), []);
});
