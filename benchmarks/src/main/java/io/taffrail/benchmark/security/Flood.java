// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.net.InetAddresses;
import com.google.protobuf.ByteString;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.client.Credentials;
import io.taffrail.node.security.Abuse;
import io.taffrail.node.security.RudeConnection;
import io.taffrail.node.security.SecuredNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Process with clients that flood a node on this machine from 127.0.0.2, from the first line of its
 * stdin until that ends.
 */
public enum Flood {
    /** New connections, each with a full handshake. */
    HANDSHAKES,
    /** Calls without an identity. */
    ANONYMOUS_CALLS,
    /** Guesses of the measured client's password, and of those of changing names. */
    PASSWORDS,
    /** The same at Kafka's port, where each needs a new connection. */
    KAFKA_PASSWORDS,
    /** Calls of a principal that lacks the permission. */
    FORBIDDEN_CALLS,
    /** Allowed calls far above the principal's quota. */
    CALLS_ABOVE_QUOTA,
    /** Each {@link Abuse} in turn, by that principal. */
    MEMORY;

    private static final int CLIENTS = 4;

    /**
     * Floods a node. The arguments are the kind, the port, and the folder of the {@link
     * SecuredNode}.
     */
    public static void main(String[] args) throws IOException {
        Flood flood = valueOf(args[0]);
        Credentials anonymous = Credentials.NONE.withCa(Path.of(args[2], "ca.pem"));
        Credentials credentials =
                List.of(ANONYMOUS_CALLS, PASSWORDS, KAFKA_PASSWORDS).contains(flood)
                        ? anonymous
                        : anonymous.withCertificate(
                                Path.of(args[2], "rude.pem"), Path.of(args[2], "rude.key"));
        var _ = SecuredNode.tls(credentials).createSSLEngine(); // loads its classes
        System.out.println();
        if (System.in.read() < 0) {
            return;
        }
        for (int i = 0; i < CLIENTS; i++) {
            int first = 2 * i;
            int port = Integer.parseInt(args[1]);
            new Thread(
                            flood == KAFKA_PASSWORDS
                                    ? () -> guessAtKafkasPort(credentials, port)
                                    : () -> flood.repeat(credentials, port, first))
                    .start();
        }
        System.in.readAllBytes();
        Runtime.getRuntime().halt(0);
    }

    private void repeat(Credentials credentials, int port, int first) {
        for (int round = first; ; round++) {
            try (RudeConnection node =
                    RudeConnection.open(
                            SecuredNode.tls(credentials),
                            port,
                            InetAddresses.forString("127.0.0.2"))) {
                switch (this) {
                    case HANDSHAKES, KAFKA_PASSWORDS -> {}
                    case PASSWORDS -> guess(node);
                    case ANONYMOUS_CALLS, FORBIDDEN_CALLS -> append(node, "forbidden");
                    case CALLS_ABOVE_QUOTA -> append(node, Abuse.TOPIC);
                    case MEMORY ->
                            List.of(Abuse.values()).get(round % Abuse.values().length).commit(node);
                }
            } catch (IOException e) {
                // The node has closed the connection: open the next one.
            }
        }
    }

    /**
     * Returns NAME:PASSWORD. A new name costs the node a derivation, which that of a blocked user
     * does not.
     */
    private static String nextGuess() {
        long number = ThreadLocalRandom.current().nextLong();
        return (number % 2 == 0 ? "user" : "user" + number) + ":" + number;
    }

    private static void guess(RudeConnection node) throws IOException {
        while (true) {
            node.call("Append", "authorization", "Bearer " + nextGuess());
            node.halfClose();
        }
    }

    private static void guessAtKafkasPort(Credentials credentials, int port) {
        while (true) {
            try (Socket socket =
                    SecuredNode.tls(credentials)
                            .getSocketFactory()
                            .createSocket(
                                    InetAddress.getLoopbackAddress(),
                                    port,
                                    InetAddresses.forString("127.0.0.2"),
                                    0)) {
                socket.setTcpNoDelay(true);
                // SaslHandshake 0 without a client id, and then the message of PLAIN.
                byte[] plain = ("\0" + nextGuess().replace(':', '\0')).getBytes(UTF_8);
                socket.getOutputStream()
                        .write(
                                ByteBuffer.allocate(25 + plain.length)
                                        .putInt(17)
                                        .putShort((short) 17)
                                        .putShort((short) 0)
                                        .putInt(0)
                                        .putShort((short) -1)
                                        .putShort((short) 5)
                                        .put("PLAIN".getBytes(UTF_8))
                                        .putInt(plain.length)
                                        .put(plain)
                                        .array());
                socket.getInputStream().readAllBytes();
            } catch (IOException e) {
                // The node has closed the connection: open the next one.
            }
        }
    }

    private static void append(RudeConnection node, String topic) throws IOException {
        byte[] request =
                AppendRequest.newBuilder()
                        .setTopic(topic)
                        .addRecords(
                                NewRecord.newBuilder()
                                        .setValue(ByteString.copyFrom(new byte[1000])))
                        .build()
                        .toByteArray();
        while (true) {
            node.call("Append");
            node.send(request, 0, false);
            node.halfClose();
        }
    }
}
