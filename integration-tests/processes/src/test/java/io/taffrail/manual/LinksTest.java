// SPDX-License-Identifier: Apache-2.0
package io.taffrail.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LinksTest {
    /** Its links start at the root of the package, where {@code PackageIT} checks them. */
    private static final String README_OF_PACKAGE = "dist/src/main/package/README.md";

    private final Links tree = new Links(Path.of("../.."));

    @Test
    void everyLinkLeadsToAFileAndAHeading() throws IOException {
        List<String> files =
                tree.files().stream().filter(file -> !file.equals(README_OF_PACKAGE)).toList();

        assertThat(files).contains("README.md", "docs/reference/api.md", "docs/internals/protocol.md");
        assertThat(tree.brokenLinks(files)).isEmpty();
    }

    @Test
    void everyPageExistsThatCodeOrScriptsName() throws IOException {
        List<String> files =
                tree.files().stream().filter(file -> !file.contains("/src/test/")).toList();

        assertThat(files).contains("bin/taffrail", "deploy/helm/taffrail/files/alerts.yml");
        assertThat(tree.missingPages(files)).isEmpty();
    }

    @Test
    void readmeLinksToEveryPage() throws IOException {
        assertThat(Page.read(Path.of("../../README.md")).links())
                .containsAll(
                        tree.files().stream()
                                .filter(file -> file.matches("docs/.*\\.md"))
                                .toList());
    }

    @Test
    void findsWhatIsBrokenAndIgnoresCode(@TempDir Path folder) throws IOException {
        Files.writeString(folder.resolve("outside.md"), "");
        Path root = Files.createDirectories(folder.resolve("tree/docs")).getParent();
        Files.writeString(
                root.resolve("docs/a.md"),
                """
                # Topics' `min.isr`: C1
                ## Twice
                ## Twice
                [a](#topics-minisr-c1) [`b`](a.md#twice-1) [c](../docs) [d](https://example.com/x.md)
                `[span](no.md)` and a [link in
                two lines](gone.md) ![image](gone.svg) [e](#twice-2) [f](#comment) [g](../../outside.md)
                ```sh
                # comment
                [code](no.md)
                ```
                [label]: old.md
                """);
        Files.writeString(
                root.resolve("run"), "docs/a.md#twice, docs/a.md#once, docs/in/c.md or docs/b.md.");
        Links links = new Links(root);

        assertThat(links.brokenLinks(links.files()))
                .containsExactly(
                        "docs/a.md: gone.md does not exist",
                        "docs/a.md: gone.svg does not exist",
                        "docs/a.md: #twice-2 names no heading",
                        "docs/a.md: #comment names no heading",
                        "docs/a.md: ../../outside.md does not exist",
                        "docs/a.md: old.md does not exist");
        assertThat(links.missingPages(links.files()))
                .containsExactly(
                        "run: docs/a.md#once names no heading",
                        "run: docs/in/c.md does not exist",
                        "run: docs/b.md does not exist");
    }
}
