// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import io.taffrail.logstore.files.Directory;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.testsupport.NameChange.Entry;
import io.taffrail.testsupport.Operation.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Disk in memory that knows which changes are durable, and loses the others in a power cut. The
 * same seed and the same operations give the same disk.
 *
 * <p>It follows the rules in the package comment of {@code io.taffrail.logstore.files}, in their
 * worst form. A force does not make a file's name durable. If a directory is not durable, its
 * content is lost with it, even if that was synced. A force covers the writes that had returned
 * before the call, and no later ones. A failed force drops its changes: reads still see them, but
 * no later force makes them durable. Only one rule is milder: a rename between two directories is
 * atomic, and durable once either of them is synced.
 *
 * <p>The root directory always exists, and relative paths start there.
 *
 * <p>Operations that change or force something are numbered from 1. At {@link #stopAt} the power
 * goes off until {@link #powerCut} or {@link #processCrash}. Files that were opened before cannot
 * be used afterwards. Restarts do not change faults, hooks and the capacity.
 *
 * <p>Thread-safe. All threads share one lock, which is not held while a hook runs.
 */
public final class SimulatedDisk implements FileSystem {
    final Object lock = new Object();
    final OperationGate gate = new OperationGate();
    final Space space = new Space();
    final Hooks hooks = new Hooks();

    private final long seed;
    private final Random random;
    private final NameTree tree = new NameTree();
    private final Set<SimulatedFile> openFiles = new LinkedHashSet<>();
    private final Set<DirectoryNode> unsyncedDirectories = new LinkedHashSet<>();

    public SimulatedDisk(long seed) {
        this.seed = seed;
        this.random = new Random(seed);
    }

    // ---- file system

    @Override
    public LogFile open(Path file, OpenMode mode) throws IOException {
        Path path = NameTree.absolute(file);
        hooks.requireDescriptor(path);
        synchronized (lock) {
            gate.requirePower(path);
            if (mode == OpenMode.CREATE && tree.find(path).isEmpty()) {
                create(Kind.CREATE, path, new FileNode());
            }
            FileNode node = tree.file(path);
            SimulatedFile opened = new SimulatedFile(this, path, node, mode != OpenMode.READ);
            node.opened();
            openFiles.add(opened);
            return opened;
        }
    }

    /** Called by an open file, under the lock. */
    void closed(SimulatedFile file, FileNode node) {
        openFiles.remove(file);
        node.closed();
        space.freeIfUnused(node);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        Path path = NameTree.absolute(directory);
        synchronized (lock) {
            gate.requirePower(path);
            for (int names = 1; names <= path.getNameCount(); names++) {
                Path next = path.getRoot().resolve(path.subpath(0, names));
                Optional<Node> found = tree.find(next);
                if (found.isEmpty()) {
                    create(Kind.MAKE_DIRECTORY, next, new DirectoryNode());
                } else if (next.equals(path) && found.get() instanceof FileNode) {
                    throw new FileAlreadyExistsException(path.toString());
                }
            }
        }
    }

    private void create(Kind kind, Path path, Node node) throws IOException {
        Entry entry = tree.entry(path);
        if (gate.begin(kind, path) == Extent.WHOLE) {
            change(NameChange.add(gate.count(), node, entry));
        }
        gate.end();
    }

    private void change(NameChange change) {
        DirectoryNode.change(change);
        unsyncedDirectories.addAll(change.directories());
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return found(path).isPresent();
    }

    @Override
    public boolean isDirectory(Path path) throws IOException {
        return found(path).filter(DirectoryNode.class::isInstance).isPresent();
    }

    private Optional<Node> found(Path path) throws IOException {
        synchronized (lock) {
            gate.requirePower(path);
            return tree.find(NameTree.absolute(path));
        }
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        hooks.requireDescriptor(directory);
        synchronized (lock) {
            gate.requirePower(directory);
            return tree.directory(NameTree.absolute(directory)).names().stream()
                    .map(directory::resolve)
                    .toList();
        }
    }

    @Override
    public long size(Path file) throws IOException {
        synchronized (lock) {
            gate.requirePower(file);
            return tree.file(NameTree.absolute(file)).size();
        }
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        Path source = NameTree.absolute(from);
        Path target = NameTree.absolute(to);
        synchronized (lock) {
            gate.requirePower(source);
            Node node = tree.get(source);
            if (source.equals(target)) {
                return;
            }
            tree.requireReplaceable(source, target);
            if (gate.begin(Kind.RENAME, source, target, 0, 0) == Extent.WHOLE) {
                Entry added = tree.entry(target);
                Node replaced = added.directory().get(added.name());
                change(NameChange.move(gate.count(), node, tree.entry(source), added));
                unlinked(replaced);
            }
            gate.end();
        }
    }

    private void unlinked(Node node) {
        if (node instanceof FileNode file) {
            file.linked(false);
            space.freeIfUnused(file);
        }
    }

    @Override
    public void delete(Path path) throws IOException {
        Path absolute = NameTree.absolute(path);
        synchronized (lock) {
            gate.requirePower(absolute);
            Node node = tree.get(absolute);
            tree.requireRemovable(node, absolute);
            Entry entry = tree.entry(absolute);
            if (gate.begin(Kind.DELETE, absolute) == Extent.WHOLE) {
                change(NameChange.remove(gate.count(), node, entry));
                unlinked(node);
            }
            gate.end();
        }
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        openDirectory(directory).sync();
    }

    @Override
    public Directory openDirectory(Path directory) throws IOException {
        hooks.requireDescriptor(directory);
        return () -> sync(directory);
    }

    private void sync(Path directory) throws IOException {
        Path path = NameTree.absolute(directory);
        synchronized (lock) {
            gate.requirePower(path);
            DirectoryNode node = tree.directory(path);
            Extent extent = beginSync(path, node);
            if (!hooks.directorySyncsIgnored) {
                node.sync(node.numberOfUnsynced(extent.of(node.unsynced())));
            }
            unsyncedDirectories.removeIf(unsynced -> unsynced.unsynced() == 0);
            gate.end();
        }
    }

    private Extent beginSync(Path path, DirectoryNode node) throws IOException {
        try {
            return gate.begin(Kind.SYNC_DIRECTORY, path);
        } catch (PowerOffException e) {
            throw e;
        } catch (IOException e) {
            node.dropFromWriteback();
            throw e;
        }
    }

    @Override
    public long usableBytes(Path path) throws IOException {
        synchronized (lock) {
            gate.requirePower(path);
            return space.usable();
        }
    }

    @Override
    public long totalBytes(Path path) throws IOException {
        synchronized (lock) {
            gate.requirePower(path);
            return space.capacity();
        }
    }

    // ---- crashes

    /**
     * Cuts the power and starts the machine again. Open files become unusable, and {@code kind}
     * decides which changes survive. Everything that can be read afterwards is durable.
     */
    public void powerCut(PowerCut kind) {
        synchronized (lock) {
            handlesDie();
            Survivors survivors = new Survivors(kind, random, gate.count());
            Map<DirectoryNode, Long> kept = new LinkedHashMap<>();
            for (DirectoryNode directory : unsyncedDirectories) {
                int count = survivors.ofDirectory(directory.unsynced());
                kept.put(directory, directory.numberOfUnsynced(count));
            }
            kept.forEach(DirectoryNode::sync);
            unsyncedDirectories.clear();
            tree.restart();
            filesRestart(survivors);
            gate.restart("-- power cut: " + kind);
        }
    }

    private void filesRestart(Survivors survivors) {
        long used = 0;
        for (Node node : tree.nodes()) {
            if (node instanceof FileNode file) {
                file.linked(true);
                file.restart(survivors);
                used += file.size();
            }
        }
        space.recount(used);
    }

    /**
     * Ends the process and starts it again. Open files become unusable. All written bytes can still
     * be read, but are no more durable than before.
     */
    public void processCrash() {
        synchronized (lock) {
            handlesDie();
            long used = 0;
            for (Node node : tree.nodes()) {
                used += node instanceof FileNode file ? file.size() : 0;
            }
            space.recount(used);
            gate.restart("-- process crash");
        }
    }

    private void handlesDie() {
        openFiles.forEach(SimulatedFile::die);
        openFiles.clear();
    }

    /**
     * Turns the power off at the operation with this number, or at the next one if that number has
     * passed. This operation and all later ones throw {@link PowerOffException} until the next
     * {@link #powerCut} or {@link #processCrash}. Those also cancel a stop that was not reached.
     */
    public void stopAt(long operation, StopMode mode) {
        synchronized (lock) {
            gate.stopAt(operation, mode);
        }
    }

    /** Returns how many operations were numbered so far. */
    public long operations() {
        synchronized (lock) {
            return gate.count();
        }
    }

    /** Returns whether the power is off because a stop was reached. */
    public boolean isPowerOff() {
        return gate.isOff();
    }

    /** Returns the last operations, for messages of failing tests. */
    public List<String> trace() {
        synchronized (lock) {
            return gate.trace();
        }
    }

    // ---- errors

    /** Fails the next matching operation once. A write that fails writes nothing. */
    public void failNext(Predicate<Operation> which, IOException error) {
        failNth(1, which, error);
    }

    /** Fails the {@code nth} matching operation from now on, once. */
    public void failNth(int nth, Predicate<Operation> which, IOException error) {
        synchronized (lock) {
            gate.fail(which, nth, false, () -> error);
        }
    }

    /** Fails all matching operations until {@link #clearFailures}. */
    public void failAlways(Predicate<Operation> which, Supplier<? extends IOException> error) {
        synchronized (lock) {
            gate.fail(which, 1, true, error);
        }
    }

    public void clearFailures() {
        synchronized (lock) {
            gate.clearFailures();
        }
    }

    /**
     * Refuses to open, list or sync these paths, as if the process had too many open files. Calls
     * the predicate for each operation.
     */
    public void refuseDescriptors(Predicate<Path> paths) {
        hooks.refusedDescriptors = paths;
    }

    /** Limits the total size of all files. Existing files stay. */
    public void setCapacityBytes(long bytes) {
        synchronized (lock) {
            space.setCapacity(bytes);
        }
    }

    // ---- hooks and ignored operations

    /** Calls the hook in every force, after it is decided which writes the force covers. */
    public void onBeforeForce(DiskHook hook) {
        hooks.beforeForce = hook;
    }

    public void onBeforeWrite(DiskHook hook) {
        hooks.beforeWrite = hook;
    }

    /** Makes forces of these files return without effect, as if the caller had forgotten them. */
    public void ignoreForce(Predicate<Path> files) {
        hooks.ignoredForces = files;
    }

    /** Makes directory syncs return without effect, as if the caller had forgotten them. */
    public void ignoreDirectorySync(boolean ignore) {
        hooks.directorySyncsIgnored = ignore;
    }

    // ---- manual damage: not numbered, and possible while the power is off

    /** Flips a bit in memory and on disk. Has no effect beyond the end of the file. */
    public void flipBit(Path file, long position, int bit) {
        inspect(
                file,
                node -> {
                    node.flipBit(position, bit);
                    return node;
                });
    }

    /** Truncates a file in memory and on disk. */
    public void truncateQuietly(Path file, long size) {
        inspect(
                file,
                node -> {
                    long oldSize = node.size();
                    node.damageByCutting(size);
                    space.free(oldSize - node.size());
                    return node;
                });
    }

    /**
     * Removes a file or an empty directory from memory and disk. Other changes of its parent
     * directory become durable.
     */
    public void deleteQuietly(Path path) {
        Path absolute = NameTree.absolute(path);
        synchronized (lock) {
            try {
                Node node = tree.get(absolute);
                tree.requireRemovable(node, absolute);
                Entry entry = tree.entry(absolute);
                entry.directory().damageByRemoving(entry.name());
                unlinked(node);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    // ---- inspection: possible while the power is off

    public boolean hasFile(Path file) {
        synchronized (lock) {
            return tree.find(NameTree.absolute(file))
                    .filter(FileNode.class::isInstance)
                    .isPresent();
        }
    }

    /** Returns the bytes that reads see. */
    public byte[] contents(Path file) {
        return inspect(file, FileNode::contents);
    }

    /**
     * Returns the bytes that would survive {@link PowerCut#DROP_ALL_UNSYNCED}, or empty if the file
     * would not.
     */
    public Optional<byte[]> durableContents(Path file) {
        synchronized (lock) {
            return tree.findDurable(NameTree.absolute(file))
                    .filter(FileNode.class::isInstance)
                    .map(node -> ((FileNode) node).durableContents());
        }
    }

    /**
     * Returns how many bytes from the start of a file survive every power cut unchanged. Returns 0
     * if the file's name is not durable.
     */
    public long durableBytes(Path file) {
        Path path = NameTree.absolute(file);
        return inspect(path, node -> tree.isDurable(path) ? node.durableBytes() : 0L);
    }

    /**
     * Returns whether a file or directory survives every power cut unchanged. This includes all
     * names on its path, and the bytes of a file, but not the content of a directory.
     */
    public boolean isDurable(Path path) {
        Path absolute = NameTree.absolute(path);
        synchronized (lock) {
            return tree.isDurable(absolute)
                    && tree.find(absolute)
                            .filter(node -> !(node instanceof FileNode file) || file.isDurable())
                            .isPresent();
        }
    }

    private <T> T inspect(Path file, Function<FileNode, T> look) {
        synchronized (lock) {
            try {
                return look.apply(tree.file(NameTree.absolute(file)));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Returns the number of open files. It is 0 after a test without leaks. */
    public int openHandles() {
        return openPaths().size();
    }

    /**
     * Returns the path of each open file, as it was when the file was opened. A path can occur
     * several times.
     */
    public List<Path> openPaths() {
        synchronized (lock) {
            List<Path> paths = new ArrayList<>();
            openFiles.forEach(file -> paths.add(file.path()));
            return paths;
        }
    }

    @Override
    public String toString() {
        return "SimulatedDisk[seed=" + seed + ", operations=" + operations() + "]";
    }
}
