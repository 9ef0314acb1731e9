// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Serves the web console's scripts, styles and icon from the class path. Thread-safe. */
final class ConsoleAssets {
    private record Asset(String type, String content, String tag) {}

    private final Map<String, Asset> byPath = new HashMap<>();

    ConsoleAssets() {
        for (String name :
                List.of(
                        "console.css",
                        "live.js",
                        "charts.js",
                        "records.js",
                        "turns.js",
                        "icon.svg")) {
            add("/io/taffrail/console/" + name);
        }
        add(webJar("htmx.org") + "/dist/htmx.min.js");
        add(webJar("uplot") + "/dist/uPlot.iife.min.js");
        add(webJar("uplot") + "/dist/uPlot.min.css");
    }

    private static String webJar(String name) {
        String properties = read("/META-INF/maven/org.webjars.npm/" + name + "/pom.properties");
        return "/META-INF/resources/webjars/"
                + name
                + "/"
                + properties.replaceFirst("(?ms).*^version=(\\S+).*", "$1");
    }

    private void add(String resource) {
        String content = read(resource);
        String type =
                resource.endsWith(".js")
                        ? "text/javascript"
                        : resource.endsWith(".css") ? "text/css" : "image/svg+xml";
        byPath.put(
                "/assets" + resource.substring(resource.lastIndexOf('/')),
                new Asset(type + ";charset=utf-8", content, "\"" + content.hashCode() + "\""));
    }

    private static String read(String resource) {
        try (InputStream in = ConsoleAssets.class.getResourceAsStream(resource)) {
            return new String(
                    Objects.requireNonNull(in, resource + " is not on the class path")
                            .readAllBytes(),
                    UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Answers a request for an asset. Returns false if it asks for something else. */
    boolean serve(ConsoleExchange exchange) throws IOException {
        Asset asset = byPath.get(exchange.path());
        if (asset == null) {
            return false;
        }
        exchange.set("Cache-Control", "no-cache");
        exchange.set("ETag", asset.tag());
        boolean known = exchange.header("If-None-Match").equals(asset.tag());
        exchange.send(known ? 304 : 200, asset.type(), known ? "" : asset.content());
        return true;
    }
}
