// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FileDescriptor;
import io.taffrail.model.LogError;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ApiPageTest {
    private static final Path PAGE = Path.of("..", "docs/reference/api.md");
    private static final String WRITE = "taffrail.docs.write";
    private static final String MARK =
            "*The rest of this page is generated from the comments of the `.proto` files and of"
                    + " `LogError`. Change it there.*\n";

    @Test
    void isWhatTheCommentsSay() throws IOException {
        String page = Files.readString(PAGE);
        assertThat(page).containsOnlyOnce(MARK);
        String current = page.substring(0, page.indexOf(MARK)) + MARK + ApiPage.text();
        if (Boolean.getBoolean(WRITE)) {
            Files.writeString(PAGE, current);
        }
        assertThat(Files.readString(PAGE))
                .withFailMessage(
                        "docs/reference/api.md is out of date; to write it again: mvn test -pl grpc-api -am"
                                + " -Dtest=ApiPageTest -Dsurefire.failIfNoSpecifiedTests=false"
                                + " -D%s=true",
                        WRITE)
                .isEqualTo(current);
    }

    @Test
    void coversEveryPublicFile() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("src/main/protobuf/taffrail/v1"))) {
            assertThat(ApiPage.FILES)
                    .map(FileDescriptor::getName)
                    .containsExactlyInAnyOrderElementsOf(
                            files.map(file -> "taffrail/v1/" + file.getFileName()).toList());
        }
    }

    @Test
    void contentsListEveryService() throws IOException {
        String page = Files.readString(PAGE);
        String contents = page.substring(0, page.indexOf("\n## "));

        assertThat(ApiPage.FILES)
                .flatMap(FileDescriptor::getServices)
                .allSatisfy(
                        service -> assertThat(contents).contains("| [" + service.getName() + "]("));
    }

    @Test
    void hasOneRowForEachReason() throws IOException {
        String text = ApiPage.text();
        for (LogError error : LogError.values()) {
            if (error.hasReason()) {
                assertThat(text).containsOnlyOnce("| `" + error + "` | " + error.code() + " |");
            }
        }
    }
}
