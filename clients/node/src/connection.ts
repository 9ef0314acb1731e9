// SPDX-License-Identifier: Apache-2.0
import { readFileSync } from "node:fs";
import {
  create,
  type DescMessage,
  type DescMethod,
  type DescMethodBiDiStreaming,
  type DescMethodUnary,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import * as grpc from "@grpc/grpc-js";
import { backoffMs, closed, fromCall, isPassing, TaffrailError, withOutcome } from "./errors.js";
import { AdminService } from "./generated/taffrail/v1/admin_service_pb.js";
import type { Credentials } from "./options.js";
import type { Profile } from "./profile.js";
import { onAbort, Signal } from "./waiting.js";

export const MAX_MESSAGE_BYTES = 256 << 20;
export const ATTEMPT_MS = 10_000;
const HANDSHAKE_MS = 3_000;
const SPARE_MS = 5_000; // an idle connection may break unnoticed
const CLUSTER_ID = "taffrail-cluster-id";
const OPTIONS: grpc.ChannelOptions = {
  "grpc.primary_user_agent": "taffrail-node",
  "grpc.max_receive_message_length": MAX_MESSAGE_BYTES,
  "grpc.enable_retries": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.enable_channelz": 0,
  "grpc.service_config_disable_resolution": 1,
  "grpc.use_local_subchannel_pool": 1, // otherwise a new channel inherits an old back-off
  "grpc-node.flow_control_window": 4 << 20,
};

/** Connection to one broker, for one call or stream at a time. Its errors are TaffrailErrors. */
export class Channel {
  /** Headers of the last response. */
  headers = new grpc.Metadata();
  readonly #client: grpc.Client;
  #call?: { cancel(): void };
  #cancelled?: TaffrailError;

  constructor(
    private readonly address: string,
    files: Credentials,
    private readonly metadata: grpc.Metadata,
  ) {
    this.#client = new grpc.Client(`dns:///${address}`, channelCredentials(files), OPTIONS);
  }

  unary<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    timeoutMs: number,
  ): Promise<MessageShape<O>> {
    const bytes = encoder(method.input)(request); // an invalid request is no failure of the call
    return new Promise((resolve, reject) => {
      const call = this.#client.makeUnaryRequest(
        pathOf(method),
        () => bytes,
        (received) => fromBinary(method.output, received),
        request,
        this.metadata,
        { deadline: Date.now() + timeoutMs },
        (error, response) => (error ? reject(this.#failure(error)) : resolve(response as MessageShape<O>)),
      );
      this.#watch(call);
    });
  }

  /** Opens a stream. `ended` rejects if it fails, or if `receive` throws. */
  stream<I extends DescMessage, O extends DescMessage>(
    method: DescMethodBiDiStreaming<I, O>,
    receive: (response: MessageShape<O>) => void,
  ): { send: (request: MessageInitShape<I>) => void; ended: Promise<void> } {
    const decode = (received: Buffer): MessageShape<O> => fromBinary(method.output, received);
    const call = this.#client.makeBidiStreamRequest(
      pathOf(method),
      encoder(method.input),
      decode,
      this.metadata,
    );
    const ended = new Promise<void>((resolve, reject) => {
      const fail = (error: Error): void => {
        call.removeAllListeners("data");
        reject(error);
      };
      call.on("data", (response: MessageShape<O>) => {
        try {
          receive(response);
        } catch (error) {
          fail(error as Error);
        }
      });
      call.on("error", (error: grpc.ServiceError) => fail(this.#failure(error)));
      call.on("end", resolve);
    });
    this.#watch(call);
    return { send: (request) => void call.write(request), ended };
  }

  #watch(call: grpc.ClientUnaryCall): void {
    this.#call = call;
    call.on("metadata", (headers: grpc.Metadata) => (this.headers = headers));
    if (this.#cancelled) call.cancel();
  }

  #failure(error: grpc.ServiceError): TaffrailError {
    if (this.#cancelled) return this.#cancelled;
    return error.metadata ? fromCall(error, this.address) : new TaffrailError(error.message, "INTERNAL");
  }

  cancel(why: string): void {
    this.#cancelled ??= new TaffrailError(`${this.address}: ${why}`, "UNAVAILABLE");
    this.#call?.cancel();
  }

  cancelUnlessConnected(): void {
    const state = this.#client.getChannel().getConnectivityState(false);
    if (state === grpc.connectivityState.CONNECTING) this.cancel("the broker does not answer");
  }

  close(): void {
    this.cancel("the call is over");
    this.#client.close();
  }
}

function pathOf(method: DescMethod): string {
  return `/${method.parent.typeName}/${method.name}`;
}

function encoder<I extends DescMessage>(schema: I): (request: MessageInitShape<I>) => Buffer {
  return (request) => {
    const bytes = toBinary(schema, create(schema, request));
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  };
}

function channelCredentials({ tlsCa, tlsCert, tlsKey, tokenFile }: Credentials): grpc.ChannelCredentials {
  if (!tlsCa && !tlsCert && !tokenFile) return grpc.credentials.createInsecure();
  const read = (file: string | undefined, pattern: RegExp, expected: string): Buffer | null => {
    const content = file ? readFileSync(file) : null;
    if (content && !pattern.test(content.toString())) throw new Error(`${file} must contain ${expected}`);
    return content;
  };
  const [ca, key, certificate] = [tlsCa, tlsKey, tlsCert].map((file) => read(file, /-----BEGIN /, "PEM"));
  const tls = grpc.credentials.createSsl(ca, key, certificate);
  const token = read(tokenFile, /^\s*[!-~]+\s*$/, "one token");
  if (!token) return tls;
  const metadata = new grpc.Metadata();
  metadata.set("authorization", `Bearer ${token.toString().trim()}`);
  return tls.compose(grpc.credentials.createFromMetadataGenerator((_, done) => done(null, metadata)));
}

/**
 * Choice of the broker to talk to. Each call and each stream has a channel of its own. So it resolves
 * the name and reads the credentials again, and can leave a broker without disturbing the others.
 * Only transactions reuse a channel, because they make many calls in a row.
 */
export class Connection {
  readonly #metadata = new grpc.Metadata();
  readonly #channels = new Set<Channel>();
  readonly #closing = new Signal();
  #current: number;
  /** Channel whose last call has succeeded. While it is idle, it does not keep the process alive. */
  #spare?: { channel: Channel; index: number; since: number };
  #closed = false;

  constructor(
    private readonly profile: Profile,
    readonly requestTimeoutMs: number,
  ) {
    channelCredentials(profile.files);
    this.#current = Math.floor(Math.random() * profile.addresses.length); // spreads the clients
  }

  /** Waits until a broker answers, and keeps all later calls in its cluster. */
  greet(timeoutMs: number, signal?: AbortSignal): Promise<void> {
    return this.#retry(timeoutMs, false, signal, async (channel, leftMs) => {
      await channel.unary(AdminService.method.listTopics, { pageSize: 1 }, leftMs);
      channel.headers.get(CLUSTER_ID).forEach((id) => this.#metadata.set(CLUSTER_ID, id));
    });
  }

  /** Makes a unary call, and repeats it after passing failures. */
  call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    signal?: AbortSignal,
  ): Promise<MessageShape<O>> {
    const changes = !/^(List|Describe|Read|Plan|Check)/.test(method.name);
    return this.#retry(this.requestTimeoutMs, changes, signal, (channel, leftMs) =>
      channel.unary(method, request, leftMs),
    );
  }

  /** Like `call`, but reuses the channel. */
  callOften<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    timeoutMs: number = this.requestTimeoutMs,
  ): Promise<MessageShape<O>> {
    const attempt = (channel: Channel, leftMs: number): Promise<MessageShape<O>> =>
      channel.unary(method, request, leftMs);
    return this.#retry(timeoutMs, true, undefined, attempt, true);
  }

  async #retry<T>(
    timeoutMs: number,
    changes: boolean,
    signal: AbortSignal | undefined,
    attempt: (channel: Channel, leftMs: number) => Promise<T>,
    reuse = false,
  ): Promise<T> {
    const deadline = performance.now() + timeoutMs;
    for (let failures = 0; ;) {
      signal?.throwIfAborted();
      try {
        const leftMs = Math.min(ATTEMPT_MS, deadline - performance.now());
        return await this.use((channel) => attempt(channel, leftMs), signal, reuse);
      } catch (error) {
        signal?.throwIfAborted();
        if (!(error instanceof TaffrailError)) throw error;
        failures += Number(isPassing(error));
        const delayMs = backoffMs(failures, error);
        if (!isPassing(error) || performance.now() + delayMs + 100 > deadline) {
          throw withOutcome(error, changes && failures > 0);
        }
        await this.sleep(delayMs, signal);
      }
    }
  }

  /** Lends a channel. Moves on to the next address after a failure of its broker. */
  async use<T>(work: (channel: Channel) => Promise<T>, signal?: AbortSignal, reuse = false): Promise<T> {
    if (this.#closed) throw closed();
    const index = this.#current;
    const channel = (reuse && this.#takeSpare(index)) || this.#open(this.profile.addresses[index] as string);
    const handshake = setTimeout(() => channel.cancelUnlessConnected(), HANDSHAKE_MS);
    const forget = onAbort(signal, () => channel.cancel("the call was aborted"));
    this.#channels.add(channel);
    try {
      const result = await work(channel);
      if (reuse && !this.#closed) this.#spare ??= { channel, index, since: performance.now() };
      return result;
    } catch (error) {
      if (this.#closed) throw closed();
      if (error instanceof TaffrailError && isPassing(error) && error.reason !== "RECONNECT") {
        this.#current = (index + 1) % this.profile.addresses.length;
      }
      throw error;
    } finally {
      forget();
      clearTimeout(handshake);
      this.#channels.delete(channel);
      if (this.#spare?.channel !== channel) channel.close();
    }
  }

  #takeSpare(index: number): Channel | undefined {
    const spare = this.#spare;
    this.#spare = undefined;
    if (spare?.index === index && performance.now() - spare.since < SPARE_MS) return spare.channel;
    spare?.channel.close();
    return undefined;
  }

  #open(address: string): Channel {
    try {
      return new Channel(address, this.profile.files, this.#metadata);
    } catch (error) {
      throw new TaffrailError(String(error), "UNAVAILABLE"); // a file may be missing while it is renewed
    }
  }

  /** Waits, but not after the connection is closed or the signal is aborted. */
  async sleep(ms: number, signal?: AbortSignal): Promise<void> {
    const until = performance.now() + ms;
    const forget = onAbort(signal, () => this.#closing.notify());
    while (!this.#closed && !signal?.aborted && performance.now() < until) {
      await this.#closing.wait(until - performance.now());
    }
    forget();
  }

  /** Cancels all calls and streams. */
  close(): void {
    this.#closed = true;
    this.#spare?.channel.close();
    this.#spare = undefined;
    this.#closing.notify();
    this.#channels.forEach((channel) => channel.cancel("the client is closed"));
  }
}
