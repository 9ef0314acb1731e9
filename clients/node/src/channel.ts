// SPDX-License-Identifier: Apache-2.0
import { isIP, type Socket } from "node:net";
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
import { fromCall, TaffrailError } from "./errors.js";

export const MAX_MESSAGE_BYTES = 256 << 20;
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
  #call?: grpc.ClientUnaryCall;
  readonly #sockets: Socket[] = [];
  #cancelled?: TaffrailError;

  constructor(
    private readonly address: string,
    credentials: grpc.ChannelCredentials,
    /** Shared by all channels. The first response keeps the later calls in its cluster. */
    private readonly metadata: grpc.Metadata,
  ) {
    watchSockets(credentials, (socket) => this.#sockets.push(socket));
    this.#client = new grpc.Client(`dns:///${address}`, credentials, OPTIONS);
  }

  unary<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    timeoutMs: number,
    headers: Record<string, string> = {},
  ): Promise<MessageShape<O>> {
    const bytes = encoder(method.input)(request); // an invalid request is no failure of the call
    const metadata = this.metadata.clone();
    for (const [name, value] of Object.entries(headers)) metadata.set(name, value);
    return new Promise((resolve, reject) => {
      const call = this.#client.makeUnaryRequest(
        pathOf(method),
        () => bytes,
        (received) => fromBinary(method.output, received),
        request,
        metadata,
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
    call.on("metadata", (headers: grpc.Metadata) => {
      this.headers = headers;
      const [id] = headers.get(CLUSTER_ID);
      if (id && this.metadata.get(CLUSTER_ID).length === 0) this.metadata.set(CLUSTER_ID, id);
    });
    if (this.#cancelled) call.cancel();
  }

  #failure(error: grpc.ServiceError): TaffrailError {
    if (this.#cancelled) return this.#cancelled;
    return error.metadata ? fromCall(error, this.address) : new TaffrailError(error.message, "INTERNAL");
  }

  /** False if the last call found no connection. Its peer is then the target, not an address. */
  get hasSent(): boolean {
    return !/^(dns:|unknown)/.test(this.#call?.getPeer() ?? "unknown");
  }

  /** Lets the process end although a stream is open. Cancels one that would connect later. */
  unref(): void {
    this.cancelUnlessConnected();
    this.#sockets.forEach((socket) => socket.unref());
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

/** Reports the sockets of a channel. Its credentials are the only place where grpc-js shows them. */
function watchSockets(credentials: grpc.ChannelCredentials, found: (socket: Socket) => void): void {
  const createConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...parameters) => {
    const connector = createConnector(...parameters);
    omitAddressAsName(connector);
    const connect = connector.connect.bind(connector);
    connector.connect = (socket) => {
      found(socket);
      return connect(socket);
    };
    return connector;
  };
}

/**
 * Keeps grpc-js from sending an IP address as the server's name, which RFC 6066 forbids and Node 26 refuses.
 * Node then checks the certificate against `host`.
 */
function omitAddressAsName(connector: object): void {
  const tls = (connector as { connectionOptions?: { host?: string; servername?: string } }).connectionOptions;
  if (tls?.host && isIP(tls.host)) delete tls.servername;
}
