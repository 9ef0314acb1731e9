// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import io.taffrail.testsupport.NameChange.Entry;
import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * Tree of directories and files. Throws the same exceptions as {@code java.nio}. Used only under
 * the disk's lock.
 */
final class NameTree {
    private static final Path ROOT = Path.of("/");
    private static final String DOT_NAME = File.separator + ".";

    private final DirectoryNode root = new DirectoryNode();

    /**
     * Returns the absolute path. Relative paths start at the root, whatever the real working
     * directory is.
     */
    static Path absolute(Path path) {
        Path absolute = ROOT.resolve(path);
        return absolute.toString().contains(DOT_NAME) ? absolute.normalize() : absolute;
    }

    /**
     * Returns the names on an absolute path. Splits its text, because iterating over a path creates
     * and decodes a path for each name, which would take a tenth of a crash test's time.
     */
    private static List<String> names(Path path) {
        String text = path.toString();
        List<String> names = new ArrayList<>();
        int start = text.indexOf(File.separatorChar) + 1;
        while (start < text.length()) {
            int separator = text.indexOf(File.separatorChar, start);
            int end = separator < 0 ? text.length() : separator;
            names.add(text.substring(start, end));
            start = end + 1;
        }
        return names;
    }

    Optional<Node> find(Path path) {
        return walk(path, DirectoryNode::get);
    }

    Optional<Node> findDurable(Path path) {
        return walk(path, DirectoryNode::getDurable);
    }

    private Optional<Node> walk(Path path, BiFunction<DirectoryNode, String, Node> step) {
        Node node = root;
        for (String name : names(path)) {
            if (!(node instanceof DirectoryNode directory)) {
                return Optional.empty();
            }
            node = step.apply(directory, name);
        }
        return Optional.ofNullable(node);
    }

    Node get(Path path) throws IOException {
        if (path.equals(ROOT)) {
            return root;
        }
        Entry entry = entry(path);
        Node node = entry.directory().get(entry.name());
        if (node == null) {
            throw new NoSuchFileException(path.toString());
        }
        return node;
    }

    FileNode file(Path path) throws IOException {
        if (get(path) instanceof FileNode file) {
            return file;
        }
        throw new FileSystemException(path.toString(), null, "Is a directory");
    }

    DirectoryNode directory(Path path) throws IOException {
        if (get(path) instanceof DirectoryNode directory) {
            return directory;
        }
        throw new NotDirectoryException(path.toString());
    }

    /** Returns the directory and the name of a path, which need not exist. */
    Entry entry(Path path) throws IOException {
        if (path.equals(ROOT)) {
            throw new FileSystemException(path.toString(), null, "Is the root directory");
        }
        DirectoryNode parent = root;
        List<String> names = names(path);
        String last = names.remove(names.size() - 1);
        for (String name : names) {
            Node node = parent.get(name);
            if (node == null) {
                throw new NoSuchFileException(path.toString());
            }
            if (!(node instanceof DirectoryNode directory)) {
                throw new FileSystemException(path.toString(), null, "Not a directory");
            }
            parent = directory;
        }
        return new Entry(parent, last);
    }

    /** Returns whether all names on the path survive every power cut. */
    boolean isDurable(Path path) {
        DirectoryNode directory = root;
        for (int i = 0; i < path.getNameCount(); i++) {
            String name = path.getName(i).toString();
            if (!directory.isDurable(name)) {
                return false;
            }
            if (i < path.getNameCount() - 1) {
                if (!(directory.get(name) instanceof DirectoryNode next)) {
                    return false;
                }
                directory = next;
            }
        }
        return find(path).isPresent();
    }

    void requireRemovable(Node node, Path path) throws IOException {
        if (node instanceof DirectoryNode directory && !directory.isEmpty()) {
            throw new DirectoryNotEmptyException(path.toString());
        }
    }

    /** Checks the rules of {@code rename(2)} for a node and the one that it replaces. */
    void requireReplaceable(Path from, Path to) throws IOException {
        Node node = get(from);
        if (node instanceof DirectoryNode && to.startsWith(from)) {
            throw new FileSystemException(from.toString(), to.toString(), "Invalid argument");
        }
        Entry target = entry(to);
        Node replaced = target.directory().get(target.name());
        if (replaced == null) {
            return;
        }
        if (node instanceof FileNode && replaced instanceof DirectoryNode) {
            throw new FileSystemException(from.toString(), to.toString(), "Is a directory");
        }
        if (node instanceof DirectoryNode && replaced instanceof FileNode) {
            throw new FileSystemException(from.toString(), to.toString(), "Not a directory");
        }
        requireRemovable(replaced, to);
    }

    /**
     * Returns all directories and files that have a name. Directories come before their content,
     * which is ordered by name.
     */
    List<Node> nodes() {
        Set<Node> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        List<Node> found = new ArrayList<>();
        collect(root, seen, found);
        return found;
    }

    private static void collect(Node node, Set<Node> seen, List<Node> found) {
        if (!seen.add(node)) {
            return;
        }
        found.add(node);
        if (node instanceof DirectoryNode directory) {
            directory.children().forEach(child -> collect(child, seen, found));
        }
    }

    /** Resets all directories to their durable entries, beginning at the root. */
    void restart() {
        restart(root, Collections.newSetFromMap(new IdentityHashMap<>()));
    }

    private static void restart(DirectoryNode directory, Set<Node> seen) {
        if (!seen.add(directory)) {
            return;
        }
        directory.restart();
        for (Node child : directory.children()) {
            if (child instanceof DirectoryNode next) {
                restart(next, seen);
            }
        }
    }
}
