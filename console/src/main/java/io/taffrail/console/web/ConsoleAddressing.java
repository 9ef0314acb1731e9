// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.api.transport.TrustedProxies;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Describes how browsers reach the web console: its host names, the prefix of its paths, the
 * trusted proxies, and an optional access key in the address.
 *
 * @param hosts names beside those of loopback
 * @param path prefix of all addresses, such as {@code /taffrail}, or an empty text
 * @param key secret that follows the prefix in the address of each page. It is no cookie, because
 *     browsers send those to all ports of a host, and so to the servers of other users
 */
public record ConsoleAddressing(
        List<String> hosts, String path, TrustedProxies proxies, Optional<String> key) {
    public static final ConsoleAddressing DIRECT =
            new ConsoleAddressing(List.of(), "", TrustedProxies.NONE, Optional.empty());

    private static final int KEY_BYTES = 16;

    /**
     * Reads the options of the command.
     *
     * @throws IllegalArgumentException with the option that is wrong
     */
    public static ConsoleAddressing of(List<String> hosts, String path, List<String> proxies) {
        if (!path.matches("(/[A-Za-z0-9_-][A-Za-z0-9._-]*)*/?")) {
            throw new IllegalArgumentException(
                    "--path is '" + path + "', but must look like /taffrail");
        }
        try {
            return new ConsoleAddressing(
                    List.copyOf(hosts),
                    path.replaceFirst("/$", ""),
                    TrustedProxies.parse(String.join(",", proxies)),
                    Optional.empty());
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("--trusted-proxy: " + e.getMessage(), e);
        }
    }

    public boolean hasProxies() {
        return !proxies.equals(TrustedProxies.NONE);
    }

    /**
     * Returns this way with a key of the operator.
     *
     * @throws IllegalArgumentException if it is too short, or does not fit into an address
     */
    public ConsoleAddressing withKey(String given) {
        if (!given.matches("[A-Za-z0-9_-]{32,128}")) {
            throw new IllegalArgumentException(
                    "--access-key-file must contain 32 to 128 letters, digits, - and _, such as from 'openssl rand -hex 16'");
        }
        return new ConsoleAddressing(hosts, path, proxies, Optional.of(given));
    }

    /** Returns this way with a random key, unless it has one. */
    public ConsoleAddressing withAnyKey() {
        byte[] secret = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(secret);
        return withKey(key.orElse(HexFormat.of().formatHex(secret)));
    }

    /** Returns the start of the path of each page. */
    public String prefix() {
        return path + key.map("/"::concat).orElse("");
    }

    /** Returns whether a requested path has the key, if one is needed. */
    boolean admits(String requested) {
        String first = without(path, requested).replaceFirst("(?s)^/([^/]*).*", "$1");
        return key.isEmpty()
                || MessageDigest.isEqual(first.getBytes(UTF_8), key.get().getBytes(UTF_8));
    }

    /** Returns a requested path without prefix and key. A proxy may have removed the prefix. */
    String inConsole(String requested) {
        String rest = without(path, requested);
        return key.isPresent() && admits(requested) ? without("/" + key.get(), rest) : rest;
    }

    private static String without(String path, String requested) {
        return requested.equals(path)
                ? "/"
                : requested.startsWith(path + "/") ? requested.substring(path.length()) : requested;
    }
}
