// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.client.ClientSettings;
import io.taffrail.client.Credentials;
import io.taffrail.console.values.TopicTypes;
import io.taffrail.console.web.ConsoleAddressing;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests who gets past the key. Only they learn that a page does not exist, which needs no broker.
 */
final class ConsoleKeyTest {
    private static final Credentials TOKEN = Credentials.NONE.withToken("admin:secret");
    private static final String KEY = "0123456789abcdef0123456789abcdef";

    private final HttpClient http = HttpClient.newHttpClient();
    private ServerSocket silentBroker;

    @BeforeEach
    void listen() throws IOException {
        silentBroker = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    }

    @AfterEach
    void stop() throws IOException {
        silentBroker.close();
    }

    private Console start(Credentials own, ConsoleAddressing front, boolean shareIdentity)
            throws IOException {
        return Console.start(
                new ConsoleSettings(
                        ClientSettings.of("127.0.0.1:" + silentBroker.getLocalPort())
                                .withCredentials(own),
                        new HostPort("127.0.0.1", 0),
                        front,
                        Optional.empty(),
                        shareIdentity,
                        false,
                        "",
                        TopicTypes.NONE),
                null);
    }

    private HttpResponse<String> send(String method, String url) throws Exception {
        return http.send(
                HttpRequest.newBuilder(URI.create(url))
                        .header("Origin", originOf(url))
                        .method(method, HttpRequest.BodyPublishers.noBody())
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private static String originOf(String url) {
        return "http://" + URI.create(url).getAuthority();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConsoleWithCredentialsServesOnlyThePrintedAddress(boolean shareIdentity)
            throws Exception {
        try (Console console = start(TOKEN, ConsoleAddressing.DIRECT, shareIdentity);
                Console other = start(TOKEN, ConsoleAddressing.DIRECT, shareIdentity)) {
            String origin = originOf(console.url());
            String key = URI.create(console.url()).getPath();
            for (String start :
                    List.of(
                            "",
                            URI.create(other.url()).getPath(),
                            key + "0",
                            key.substring(0, 32))) {
                for (String request :
                        List.of("GET /", "GET /records/download?topic=a", "POST /topic/delete")) {
                    String[] words = request.split(" ", 2);
                    HttpResponse<String> answer = send(words[0], origin + start + words[1]);

                    assertThat(answer.statusCode()).isEqualTo(403);
                    assertThat(answer.body())
                            .contains("lacks the console's key")
                            .doesNotContain(key);
                }
            }
            assertThat(send("GET", console.url() + "/absent").body())
                    .contains("There is no such page", "<base href=\"" + key + "/\">");
            assertThat(send("GET", console.url() + "/assets/live.js").statusCode()).isEqualTo(200);
            assertThat(send("GET", origin + "/healthz").statusCode()).isEqualTo(200);
        }
    }

    @Test
    void aConsoleWithoutCredentialsNeedsNoKey() throws Exception {
        try (Console console = start(Credentials.NONE, ConsoleAddressing.DIRECT, false)) {
            assertThat(console.url()).isEqualTo(originOf(console.url()));
            assertThat(send("GET", console.url() + "/absent").statusCode()).isEqualTo(404);
        }
    }

    @Test
    void anOperatorsKeyFollowsThePathWhichAProxyMayRemove() throws Exception {
        ConsoleAddressing front =
                ConsoleAddressing.of(List.of("logs.example"), "/logs", List.of()).withKey(KEY);
        try (Console console = start(TOKEN, front, true)) {
            String origin = originOf(console.url());

            assertThat(console.url()).isEqualTo(origin + "/logs/" + KEY);
            assertThat(send("GET", console.url() + "/absent").statusCode()).isEqualTo(404);
            assertThat(send("GET", origin + "/" + KEY + "/absent").statusCode()).isEqualTo(404);
            assertThat(send("GET", origin + "/logs/absent").statusCode()).isEqualTo(403);
        }
        assertThatThrownBy(() -> start(TOKEN, front, false))
                .hasMessageContaining("has no use here");
        assertThatThrownBy(() -> front.withKey("short")).hasMessageContaining("32 to 128");
    }
}
