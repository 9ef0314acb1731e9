// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.tier.store.DirectoryStore;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectoryStoreTest extends ObjectStoreContract {
    @TempDir private Path folder;

    private Path root() {
        return folder.resolve("volume/tier");
    }

    @Override
    ObjectStore newStore() {
        return new DirectoryStore(new NioFileSystem(), root());
    }

    @Test
    void takesAMissingRootForAnOutage() throws IOException {
        assertFails(Kind.UNAVAILABLE, () -> store.get("a", 0, 1));
        assertThat(store.list("", "")).isEmpty();
        store.delete("a");
        assertThat(folder).isEmptyDirectory();
    }

    private static String modeOf(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    @Test
    void otherUsersCannotReadANewStore() throws IOException {
        put("a/b");

        assertThat(modeOf(root())).isEqualTo("rwx------");
        assertThat(modeOf(root().resolve("a"))).endsWith("---");
        assertThat(modeOf(root().resolve("a/b"))).endsWith("---");
    }

    @Test
    void closesItsEarlierFoldersAndNothingElse() throws IOException {
        String tier = UUID.randomUUID().toString();
        for (String name : List.of("", "backups", tier, "website")) {
            Files.setPosixFilePermissions(
                    Files.createDirectories(root().resolve(name)),
                    PosixFilePermissions.fromString("rwxrwxr-x"));
        }

        put("a");

        assertThat(modeOf(root().resolve("backups"))).isEqualTo("rwxrwx---");
        assertThat(modeOf(root().resolve(tier))).isEqualTo("rwxrwx---");
        assertThat(modeOf(root().resolve("website"))).isEqualTo("rwxrwxr-x");
        assertThat(modeOf(root())).isEqualTo("rwxrwxr-x");
    }

    @Test
    void sortsAFolderAsItsKeysDo() throws IOException {
        put("a/b", "a-b", "a0");
        assertThat(keys("", "")).containsExactly("a-b", "a/b", "a0");
        assertThat(keys("", "a-b")).containsExactly("a/b", "a0");
    }

    @Test
    void deletesOnlyUnfinishedFilesThatAreStale() throws IOException {
        Path unfinished = Files.createDirectories(root().resolve("_unfinished"));
        Path stale = Files.createFile(unfinished.resolve("1000-a"));
        Path fresh = Files.createFile(unfinished.resolve(System.currentTimeMillis() + "-a"));

        put("a");

        assertThat(stale).doesNotExist();
        assertThat(fresh).exists();
        assertThat(keys("", "")).containsExactly("a");
    }

    @Test
    void putsIntoAFolderThatAnotherProcessEmpties() throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            for (Future<Void> each :
                    threads.invokeAll(List.of(churn("t/0/a"), churn("t/0/b"), churn("t/1/a")))) {
                each.get();
            }
        } finally {
            threads.shutdown();
        }
        assertThat(root().resolve("t")).doesNotExist();
    }

    private Callable<Void> churn(String key) {
        return () -> {
            ObjectStore own = newStore();
            for (int i = 0; i < 200; i++) {
                own.put(key, ObjectContent.of(SMALL));
                assertThat(own.list("", "")).anyMatch(object -> object.key().equals(key));
                own.delete(key);
            }
            return null;
        };
    }
}
