// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.function.Predicate;

/**
 * Call to the simulated disk.
 *
 * @param number number of the operation, from 1. A read has the number of the operation before it
 * @param path file or directory. For an open file, the path at the time of opening
 * @param target new path of a rename; {@code path} for all other kinds
 * @param position position of the bytes in the file, or the new size for a truncation
 * @param length number of bytes, or 0
 */
public record Operation(
        long number, Kind kind, Path path, Path target, long position, long length) {
    /** Kinds of operations. All except reads are numbered. */
    public enum Kind {
        CREATE,
        MAKE_DIRECTORY,
        WRITE,
        TRUNCATE,
        FORCE,
        RENAME,
        DELETE,
        SYNC_DIRECTORY,
        READ
    }

    /**
     * Returns a filter for operations of one kind on files whose name matches, such as {@code
     * *.log}. For a rename, either name may match.
     */
    public static Predicate<Operation> matching(Kind kind, String nameGlob) {
        PathMatcher names = FileSystems.getDefault().getPathMatcher("glob:" + nameGlob);
        return operation ->
                operation.kind == kind
                        && (nameMatches(names, operation.path)
                                || nameMatches(names, operation.target));
    }

    private static boolean nameMatches(PathMatcher names, Path path) {
        Path name = path.getFileName();
        return name != null && names.matches(name);
    }

    @Override
    public String toString() {
        String what = "#" + number + " " + kind + " " + path;
        return switch (kind) {
            case RENAME -> what + " -> " + target;
            case WRITE, READ -> what + " [" + position + ", " + (position + length) + ")";
            case TRUNCATE -> what + " to " + position;
            default -> what;
        };
    }
}
