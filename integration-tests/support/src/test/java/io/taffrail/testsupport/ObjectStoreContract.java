// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.ObjectStore.Listed;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.store.StoreException.Kind;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.assertj.core.api.AbstractThrowableAssert;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that every {@link ObjectStore} passes. Covers no failures of the store itself. */
abstract class ObjectStoreContract {
    static final byte[] SMALL = bytes(100);
    static final byte[] LARGE = bytes(5_000_003);

    ObjectStore store;

    /** Returns a store without objects. */
    abstract ObjectStore newStore() throws Exception;

    @BeforeEach
    void open() throws Exception {
        store = newStore();
    }

    @AfterEach
    void close() {
        store.close();
    }

    private static byte[] bytes(int count) {
        byte[] bytes = new byte[count];
        new Random(count).nextBytes(bytes);
        return bytes;
    }

    static AbstractThrowableAssert<?, StoreException> assertFails(
            Kind kind, ThrowingCallable call) {
        StoreException failure = catchThrowableOfType(StoreException.class, call);
        assertThat(failure).isNotNull();
        assertThat(failure.kind()).as(failure.getMessage()).isEqualTo(kind);
        return assertThat(failure);
    }

    void put(String... keys) throws StoreException {
        for (String key : keys) {
            store.put(key, ObjectContent.of(SMALL));
        }
    }

    List<String> keys(String folder, String afterKey) throws StoreException {
        List<String> keys = new ArrayList<>();
        for (List<Listed> page = store.list(folder, afterKey);
                !page.isEmpty();
                page = store.list(folder, keys.get(keys.size() - 1))) {
            page.forEach(object -> keys.add(object.key()));
        }
        return keys;
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Claimed(long bytes, byte[] digested, InputStream open) implements ObjectContent {
        @Override
        public byte[] md5() {
            return ObjectContent.of(digested).md5();
        }
    }

    @Test
    void returnsWhatWasPut() throws StoreException {
        store.put("t/0/1-1.data", ObjectContent.of(LARGE));
        store.put("empty", ObjectContent.of(new byte[0]));

        assertThat(store.getWhole("t/0/1-1.data", LARGE.length)).isEqualTo(ByteBuffer.wrap(LARGE));
        assertThat(store.getWhole("empty", 0).remaining()).isZero();
        assertThat(store.get("empty", 0, 0).remaining()).isZero();
        int[][] ranges = {
            {0, 1}, {7, 0}, {3_500_000, 1 << 20}, {LARGE.length - 1, 1}, {LARGE.length, 0}
        };
        for (int[] range : ranges) {
            assertThat(store.get("t/0/1-1.data", range[0], range[1]))
                    .isEqualTo(ByteBuffer.wrap(LARGE, range[0], range[1]));
        }
        assertThat(store.list("t/", "")).containsExactly(new Listed("t/0/1-1.data", LARGE.length));
    }

    @Test
    void acceptsTheSamePutAgain() throws StoreException {
        put("a", "a");
        assertThat(store.getWhole("a", 100)).isEqualTo(ByteBuffer.wrap(SMALL));
    }

    @Test
    void reportsAnObjectOfAnUnexpectedSizeAsDamaged() throws StoreException {
        put("a");
        assertFails(Kind.DAMAGED, () -> store.get("a", 0, 101));
        assertFails(Kind.DAMAGED, () -> store.get("a", 99, 2));
        assertFails(Kind.DAMAGED, () -> store.get("a", 100, 1));
        assertFails(Kind.DAMAGED, () -> store.get("a", 500, 1));
        assertFails(Kind.DAMAGED, () -> store.getWhole("a", 99));
    }

    @Test
    void reportsAnUnknownObjectAsMissing() throws StoreException {
        put("a/b");
        assertFails(Kind.MISSING, () -> store.get("a/c", 0, 1));
        assertFails(Kind.MISSING, () -> store.getWhole("x/y/z", 1));
    }

    @Test
    void storesNoContentThatDiffersFromItsLengthOrDigest() throws StoreException {
        for (byte[] bytes : List.of(SMALL, LARGE)) {
            int length = bytes.length;
            for (ObjectContent wrong :
                    List.of(
                            new Claimed(length, new byte[1], new ByteArrayInputStream(bytes)),
                            new Claimed(length + 1, bytes, new ByteArrayInputStream(bytes)),
                            new Claimed(length - 1, bytes, new ByteArrayInputStream(bytes)))) {
                assertFails(Kind.DAMAGED, () -> store.put("a/b", wrong));
            }
        }
        assertThat(keys("", "")).isEmpty();
        assertThat(store.folders("")).isEmpty();
    }

    @Test
    void storesNothingIfTheContentFails() throws IOException {
        InputStream closed = InputStream.nullInputStream();
        closed.close();
        InputStream half =
                new SequenceInputStream(new ByteArrayInputStream(LARGE, 0, 2_500_000), closed);

        assertFails(Kind.UNAVAILABLE, () -> store.put("a", new Claimed(LARGE.length, LARGE, half)))
                .hasCauseInstanceOf(IOException.class);
        assertThat(keys("", "")).isEmpty();
    }

    @Test
    void listsInTheOrderOfKeys() throws StoreException {
        put("t/2/a", "t/10/b", "t/1/b", "t/1/a", "tt/0/a", "store-id");

        assertThat(keys("", ""))
                .containsExactly("store-id", "t/1/a", "t/1/b", "t/10/b", "t/2/a", "tt/0/a");
        assertThat(keys("t/1/", "")).containsExactly("t/1/a", "t/1/b");
        assertThat(keys("t/", "t/1/a")).containsExactly("t/1/b", "t/10/b", "t/2/a");
        assertThat(keys("t/", "t/1/unknown")).containsExactly("t/10/b", "t/2/a");
        assertThat(keys("", "t/10/b")).containsExactly("t/2/a", "tt/0/a");
        assertThat(keys("none/", "")).isEmpty();
    }

    @Test
    void namesOnlyFoldersThatHoldObjects() throws StoreException {
        put("t/2/a", "t/10/a", "t/1/a", "t/object", "u/0/a", "store-id");
        assertThat(store.folders("")).containsExactly("t", "u");
        assertThat(store.folders("t/")).containsExactly("1", "10", "2");

        store.delete("t/10/a");
        store.delete("u/0/a");

        assertThat(store.folders("")).containsExactly("t");
        assertThat(store.folders("t/")).containsExactly("1", "2");
        assertThat(store.folders("u/")).isEmpty();
    }

    @Test
    void deletesAnObjectWhetherItExistsOrNot() throws StoreException {
        store.delete("a/b");
        put("a/b", "a/c");
        store.delete("a/b");
        store.delete("a/b");

        assertFails(Kind.MISSING, () -> store.get("a/b", 0, 1));
        assertThat(keys("", "")).containsExactly("a/c");
    }

    @Test
    void rejectsInvalidKeys() {
        for (String key : List.of("", "/a", "a/", "a//b", "../a", "a/./b", "A", "a b")) {
            assertThatIllegalArgumentException().isThrownBy(() -> put(key));
            assertThatIllegalArgumentException().isThrownBy(() -> store.getWhole(key, 1));
            assertThatIllegalArgumentException().isThrownBy(() -> store.delete(key));
        }
        assertThatIllegalArgumentException().isThrownBy(() -> store.list("a", ""));
        assertThatIllegalArgumentException().isThrownBy(() -> store.folders("../"));
    }
}
