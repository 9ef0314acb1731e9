// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Finds the node that opened a connection, from the list of sockets that Linux shows in {@code
 * /proc}. So one relay for each node is enough to tell its peers apart, and all nodes can use the
 * same addresses. A scan takes about 25 ms of CPU time, so it serves all connections that were
 * accepted before it. Thread-safe.
 */
final class SocketOwners {
    private static final List<Path> TABLES =
            List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"));
    private static final Pattern SPACES = Pattern.compile("\\s+");

    private static final int LOCAL_ADDRESS = 1;
    private static final int REMOTE_ADDRESS = 2;
    private static final int INODE = 9;

    private final Supplier<Map<Long, Integer>> nodesByPid;
    private Map<Ports, Integer> owners; // null until the first scan
    private long scanStartNanos;

    /** Ports of a connection, as the process that holds the socket sees them. */
    private record Ports(int local, int remote) {}

    SocketOwners(Supplier<Map<Long, Integer>> nodesByPid) {
        this.nodesByPid = nodesByPid;
    }

    /** Returns whether this system has such a list. */
    static boolean areShown() {
        return Files.isReadable(TABLES.get(0));
    }

    /**
     * Returns the node that holds the other end of {@code accepted}, or else {@link Links#CLIENTS}.
     */
    synchronized int opener(Socket accepted, long acceptedNanos) {
        if (owners == null || scanStartNanos - acceptedNanos <= 0) {
            long startNanos = System.nanoTime();
            try {
                owners = scan();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot find out which node opened " + accepted, e);
            }
            scanStartNanos = startNanos;
        }
        return owners.getOrDefault(
                new Ports(accepted.getPort(), accepted.getLocalPort()), Links.CLIENTS);
    }

    private Map<Ports, Integer> scan() throws IOException {
        Map<String, Integer> holders = new HashMap<>();
        nodesByPid
                .get()
                .forEach((pid, node) -> openFiles(pid).forEach(name -> holders.put(name, node)));
        Map<Ports, Integer> found = new HashMap<>();
        for (Path table : TABLES) {
            if (!Files.isReadable(table)) {
                continue;
            }
            List<String> lines = Files.readAllLines(table);
            for (String line : lines.subList(1, lines.size())) {
                String[] fields = SPACES.split(line.strip(), -1);
                Integer node = holders.get("socket:[" + fields[INODE] + "]");
                if (node != null) {
                    found.put(
                            new Ports(port(fields[LOCAL_ADDRESS]), port(fields[REMOTE_ADDRESS])),
                            node);
                }
            }
        }
        return found;
    }

    private static int port(String address) {
        return Integer.parseInt(address.substring(address.indexOf(':') + 1), 16);
    }

    private static List<String> openFiles(long pid) {
        List<String> names = new ArrayList<>();
        Path files = Path.of("/proc", Long.toString(pid), "fd");
        try (DirectoryStream<Path> open = Files.newDirectoryStream(files)) {
            open.forEach(file -> names.add(target(file)));
        } catch (IOException | DirectoryIteratorException e) {
            return List.of(); // the process has ended
        }
        return names;
    }

    private static String target(Path file) {
        try {
            return Files.readSymbolicLink(file).toString();
        } catch (IOException e) {
            return ""; // closed meanwhile
        }
    }
}
