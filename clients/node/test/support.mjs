// SPDX-License-Identifier: Apache-2.0
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createConnection, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { connect } from "taffrail";

export const node = process.env.TAFFRAIL_TEST_NODE;

export async function until(condition) {
  for (const deadline = Date.now() + 60_000; !(await condition()); await sleep(10))
    if (Date.now() >= deadline) throw new Error(`not within 60 s: ${String(condition)}`);
}

export function runNode(parameters, cwd = import.meta.dirname) {
  return promisify(execFile)(process.execPath, parameters, { cwd, timeout: 120_000 });
}

export function program(code, flags = []) {
  return runNode([...flags, "--input-type=module", "-e", `import { connect } from "taffrail"; ${code}`]);
}

/** Returns a client, and a topic with three records in its first partition. The group has the topic's name. */
export async function scene(t, partitions = 1) {
  const [topic, log] = [`node-${randomUUID()}`, []];
  const [client, judge] = await Promise.all([
    connect(node, { warn: (line) => log.push(line) }),
    connect(node),
  ]);
  t.after(() => Promise.all([client.close(), judge.close()]));
  await judge.createTopic(topic, { partitions });
  await judge.append(topic, [{ value: "a" }, { value: "b" }, { value: "c" }]);
  return {
    client,
    judge,
    topic,
    log,
    consume: (options) => client.consume(topic, { group: topic, ...options }),
    committed: async () => Number((await judge.describeGroup(topic)).partitions[0].position.position.offset),
    members: async () => (await judge.describeGroup(topic)).members.length,
    end: async () => Number((await judge.describeTopic(topic)).partitions[0].offsets.highWatermark),
  };
}

/** Returns a way to the node. It refuses connections while `isDown`, and drops answers that contain `swallow` once. A call with `fatal` takes it down. */
export async function relay(t, state) {
  const cuts = [];
  const server = createServer((near) => {
    state.wasCalled = true;
    if (state.isDown) return near.destroy();
    const { hostname, port } = new URL(`tcp://${node}`);
    const far = createConnection(port, hostname);
    const cut = () => [near, far].forEach((socket) => socket.destroy());
    for (const socket of [near, far]) socket.on("error", cut).on("close", cut);
    near.on("data", (data) => {
      state.isDown ||= Boolean(state.fatal) && data.includes(state.fatal);
      if (state.fatal && state.isDown) cuts.forEach((each) => each());
    });
    cuts.push(cut);
    near.pipe(far).on("data", (data) => {
      if (!state.swallow || !data.includes(state.swallow)) return near.write(data);
      state.swallow = undefined;
      cut();
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => void server.close());
  return `127.0.0.1:${server.address().port}`;
}
