// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import io.taffrail.logstore.files.DiskFullException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.model.Clock;
import io.taffrail.model.tier.TierId;
import io.taffrail.tier.store.StoreException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Store with one file for each object. Thread-safe, and several processes may share the directory.
 * A call hangs if the file system does, so {@link StoreSettings#open} adds deadlines.
 *
 * <p>A put writes a file in {@value #UNFINISHED}, forces it, renames it and syncs its folders. A
 * crash before the rename leaves that file, which a later put deletes. A crash after it leaves the
 * whole object or none.
 */
public final class DirectoryStore implements ObjectStore {
    /** Folder of the files that are being written. No key has this name. */
    private static final String UNFINISHED = "_unfinished";

    /** Folder of the recovery points. The other folders with records have the id of a tier. */
    private static final String BACKUPS = "backups";

    /** Name of an unfinished file: the time at which its put began, and a random part. */
    private static final Pattern UNFINISHED_NAME = Pattern.compile("([0-9]{1,18})-.+");

    /** Age at which such a file is deleted. If its put still runs, that put fails. */
    private static final Duration STALE_AGE = Duration.ofHours(1);

    /** Size of a read or write. The JDK keeps a direct buffer of this size for each thread. */
    private static final int STEP_BYTES = 256 << 10;

    /** Objects in one listing. Each listing reads its folders again, so it is large. */
    private static final int PAGE_OBJECTS = 10_000;

    private static final int RENAME_ATTEMPTS = 100;

    /**
     * Lowest rate of an fsync that does not count as hung. NFS may send the whole file only then.
     */
    private static final int MIN_FORCED_BYTES_PER_SECOND = 256 << 10;

    /** Size up to which an object may use the reserve, because retention needs a new manifest. */
    private static final int SMALL_BYTES = 1 << 20;

    private final FileSystem files;
    private final Path root;
    private final Clock clock;
    private final long reserveBytes;
    private volatile boolean rootIsDurable;
    private volatile long nextCleaningNanos;

    public DirectoryStore(FileSystem files, Path root) {
        this(files, root, Clock.SYSTEM);
    }

    public DirectoryStore(FileSystem files, Path root, Clock clock) {
        this(files, root, clock, 0);
    }

    private DirectoryStore(FileSystem files, Path root, Clock clock, long reserveBytes) {
        this.files = files;
        this.root = root.toAbsolutePath().normalize();
        this.clock = clock;
        this.reserveBytes = reserveBytes;
        nextCleaningNanos = clock.nanoTime();
    }

    @Override
    public DirectoryStore sparing(long bytes) {
        return new DirectoryStore(files, root, clock, bytes);
    }

    @Override
    public void put(String key, ObjectContent content) throws StoreException {
        Path target = fileOf(key);
        Path unfinished =
                root.resolve(UNFINISHED).resolve(clock.wallMs() + "-" + UUID.randomUUID());
        try {
            createRoot();
            deleteStaleFiles();
            write(unfinished, content, target);
            rename(unfinished, target);
            // Sync all folders, because another process may have created one and not synced it yet.
            for (Path path = target; !path.equals(root); path = path.getParent()) {
                StoreRequestThreads.noteProgress();
                files.syncDirectory(path.getParent());
            }
        } catch (IOException e) {
            discard(unfinished);
            throw failure("write", target, e);
        }
    }

    private void createRoot() throws IOException {
        if (rootIsDurable && files.isDirectory(root.resolve(UNFINISHED))) {
            return;
        }
        Path existing = root.getParent();
        while (existing != null && !files.exists(existing)) {
            existing = existing.getParent();
        }
        if (!files.exists(root)) {
            files.createPrivateDirectory(root);
        }
        files.createDirectories(root.resolve(UNFINISHED));
        closeOwnFolders();
        try {
            for (Path path = root; existing != null && !path.equals(existing); ) {
                path = path.getParent();
                files.syncDirectory(path);
            }
        } catch (AccessDeniedException e) {
            // This user has no access to the parent, and so cannot have created anything in it.
        }
        rootIsDurable = true;
    }

    /**
     * Closes the folders that an earlier release has made to other users. The root stays as the
     * operator has made it, because it may have other uses.
     */
    private void closeOwnFolders() throws IOException {
        for (Path folder : files.list(root)) {
            String name = folder.getFileName().toString();
            if (name.equals(UNFINISHED) || name.equals(BACKUPS) || TierId.parse(name).isPresent()) {
                files.closeToOthers(folder);
            }
        }
    }

    private void deleteStaleFiles() throws IOException {
        if (clock.nanoTime() - nextCleaningNanos < 0) {
            return;
        }
        nextCleaningNanos = clock.nanoTime() + STALE_AGE.toNanos();
        for (Path file : entries(root.resolve(UNFINISHED))) {
            StoreRequestThreads.noteProgress();
            Matcher name = UNFINISHED_NAME.matcher(file.getFileName().toString());
            if (name.matches()
                    && clock.wallMs() - Long.parseLong(name.group(1)) >= STALE_AGE.toMillis()) {
                discard(file);
            }
        }
    }

    private void discard(Path unfinished) {
        try {
            files.delete(unfinished);
        } catch (IOException e) {
            // The file is gone already, or a later put deletes it.
        }
    }

    private void write(Path unfinished, ObjectContent content, Path target) throws IOException {
        MessageDigest digest = ObjectContent.newDigest();
        byte[] step = new byte[(int) Math.min(STEP_BYTES, content.bytes())];
        try (InputStream source = new ObjectContentStream(content, target.toString());
                LogFile file = files.open(unfinished, OpenMode.CREATE)) {
            for (long position = 0; position < content.bytes(); ) {
                if (content.bytes() > SMALL_BYTES) {
                    requireRoom(content.bytes() - position);
                }
                StoreRequestThreads.noteProgress();
                int bytes = source.read(step);
                digest.update(step, 0, bytes);
                file.write(position, ByteBuffer.wrap(step, 0, bytes));
                position += bytes;
            }
            if (!MessageDigest.isEqual(digest.digest(), content.md5())) {
                throw new StoreException(
                        Kind.DAMAGED, "the content for " + target + " does not match its MD5");
            }
            StoreRequestThreads.allow(
                    Duration.ofSeconds(content.bytes() / MIN_FORCED_BYTES_PER_SECOND));
            file.force();
            StoreRequestThreads.noteProgress();
        }
    }

    private void requireRoom(long bytes) throws DiskFullException {
        if (reserveBytes > 0 && usableBytes() - bytes < reserveBytes) {
            throw new DiskFullException(
                    "the remaining space is reserved (disk.reserve.bytes)", null);
        }
    }

    private long usableBytes() {
        try {
            return files.usableBytes(root);
        } catch (IOException e) {
            return Long.MAX_VALUE; // some network file systems do not tell
        }
    }

    /** Renames into a folder that a concurrent delete may remove for as long as it is empty. */
    private void rename(Path unfinished, Path target) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                files.createDirectories(target.getParent());
                files.rename(unfinished, target);
                return;
            } catch (NoSuchFileException | FileAlreadyExistsException e) {
                if (attempt == RENAME_ATTEMPTS || !files.exists(unfinished)) {
                    throw e;
                }
            }
        }
    }

    @Override
    public ByteBuffer get(String key, long position, int bytes) throws StoreException {
        Objects.checkFromIndexSize(position, bytes, Long.MAX_VALUE);
        Path path = fileOf(key);
        try (LogFile file = open(path)) {
            if (file.size() < position + bytes) {
                throw tooShort(path, position + bytes, file.size());
            }
            return read(file, path, position, bytes);
        } catch (IOException e) {
            throw failure("read", path, e);
        }
    }

    @Override
    public ByteBuffer getWhole(String key, int maxBytes) throws StoreException {
        Path path = fileOf(key);
        try (LogFile file = open(path)) {
            long bytes = file.size();
            if (bytes > maxBytes) {
                throw new StoreException(
                        Kind.DAMAGED,
                        "expected at most %s bytes in %s, but found %s"
                                .formatted(maxBytes, path, bytes));
            }
            return read(file, path, 0, (int) bytes);
        } catch (IOException e) {
            throw failure("read", path, e);
        }
    }

    private LogFile open(Path path) throws IOException {
        try {
            return files.open(path, OpenMode.READ);
        } catch (NoSuchFileException e) {
            if (files.isDirectory(root)) {
                throw new StoreException(Kind.MISSING, path + " does not exist", e);
            }
            throw new StoreException(
                    Kind.UNAVAILABLE,
                    "the directory " + root + " does not exist. Mount it, or correct tier.store",
                    e);
        }
    }

    private static ByteBuffer read(LogFile file, Path path, long position, int bytes)
            throws IOException {
        ByteBuffer result = ByteBuffer.allocate(bytes);
        for (int done = 0; done < bytes; ) {
            StoreRequestThreads.noteProgress();
            int step = Math.min(STEP_BYTES, bytes - done);
            int found = file.read(position + done, result.slice(done, step));
            if (found < step) {
                throw tooShort(path, position + bytes, position + done + found);
            }
            done += step;
        }
        return result;
    }

    private static StoreException tooShort(Path path, long expected, long found) {
        return new StoreException(
                Kind.DAMAGED,
                "expected at least %s bytes in %s, but found %s".formatted(expected, path, found));
    }

    @Override
    public List<Listed> list(String folder, String afterKey) throws StoreException {
        List<Listed> page = new ArrayList<>();
        try {
            collect(ObjectKeys.requireFolder(folder), afterKey, PAGE_OBJECTS, page);
        } catch (IOException e) {
            throw failure("list", root.resolve(folder), e);
        }
        return List.copyOf(page);
    }

    private void collect(String folder, String afterKey, int limit, List<Listed> page)
            throws IOException {
        for (String child : children(folder)) {
            if (page.size() == limit) {
                return;
            }
            StoreRequestThreads.noteProgress();
            boolean isAfter = child.compareTo(afterKey) > 0;
            if (child.endsWith("/")) {
                if (isAfter || afterKey.startsWith(child)) {
                    collect(child, afterKey, limit, page);
                }
            } else if (isAfter) {
                try {
                    page.add(new Listed(child, files.size(root.resolve(child))));
                } catch (NoSuchFileException e) {
                    // The object was deleted meanwhile.
                }
            }
        }
    }

    /** Returns the keys and folders in a folder. Folders end with {@code /}, and sort with it. */
    private List<String> children(String folder) throws IOException {
        List<String> children = new ArrayList<>();
        for (Path entry : entries(root.resolve(folder))) {
            StoreRequestThreads.noteProgress();
            String name = entry.getFileName().toString();
            if (ObjectKeys.isKey(name)) {
                children.add(folder + name + (files.isDirectory(entry) ? "/" : ""));
            }
        }
        children.sort(null);
        return children;
    }

    private List<Path> entries(Path directory) throws IOException {
        try {
            return files.list(directory);
        } catch (NoSuchFileException e) {
            return List.of();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    @Override
    public List<String> folders(String folder) throws StoreException {
        List<String> names = new ArrayList<>();
        try {
            for (String child : children(ObjectKeys.requireFolder(folder))) {
                if (child.endsWith("/") && holdsObjects(child)) {
                    names.add(child.substring(folder.length(), child.length() - 1));
                }
            }
        } catch (IOException e) {
            throw failure("list", root.resolve(folder), e);
        }
        return names.stream().sorted().toList();
    }

    private boolean holdsObjects(String folder) throws IOException {
        List<Listed> first = new ArrayList<>();
        collect(folder, "", 1, first);
        return !first.isEmpty();
    }

    @Override
    public void delete(String key) throws StoreException {
        Path file = fileOf(key);
        try {
            Path kept = file;
            while (!kept.equals(root) && deleteUnlessInUse(kept, kept.equals(file))) {
                kept = kept.getParent();
            }
            files.syncDirectory(kept);
        } catch (NoSuchFileException e) {
            // A concurrent delete has removed the folder, and syncs its parent.
        } catch (IOException e) {
            throw failure("delete", file, e);
        }
    }

    /** Deletes an object or an empty folder. Returns whether the path is free now. */
    private boolean deleteUnlessInUse(Path path, boolean isObject) throws IOException {
        try {
            if (isObject || files.isDirectory(path)) {
                files.delete(path);
            }
            return true;
        } catch (NoSuchFileException e) {
            return true;
        } catch (DirectoryNotEmptyException e) {
            return false;
        }
    }

    private Path fileOf(String key) {
        return root.resolve(ObjectKeys.requireKey(key));
    }

    private StoreException failure(String verb, Path path, IOException e) {
        if (e instanceof StoreException known) {
            return known;
        }
        String what = "cannot " + verb + " " + path + ": " + e;
        return e instanceof AccessDeniedException
                ? new StoreException(
                        Kind.REFUSED, what + ". Allow this user to read and write " + root, e)
                : new StoreException(
                        Kind.UNAVAILABLE,
                        what + ". Check that " + root + " is mounted and has free space",
                        e);
    }

    @Override
    public String location() {
        return root.toString();
    }

    @Override
    public void close() {}
}
