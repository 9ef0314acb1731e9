// SPDX-License-Identifier: Apache-2.0
package io.taffrail.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.node.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Builds the manual as a site, with the command that CONTRIBUTING.md gives. */
@Tag("clients")
class SiteIT {
    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
    private static final Path SITE = ROOT.resolve("dist/target/site");
    private static final Pattern HEADING = Pattern.compile("<h[1-6] id=\"([^\"]*)\"");

    @BeforeAll
    @Timeout(600)
    static void build() throws IOException {
        Command.of(ROOT.resolve("dist/site/install")).runToInstall();
        Command.of(ROOT.resolve("dist/site/build")).run().requireDone();
    }

    @Test
    void searchFindsAnErrorInTheTroubleshootingPage() throws IOException {
        String[] sections = read("search/search_index.json").split("\"location\":", -1);

        assertThat(List.of(sections).stream().filter(text -> text.contains("BATCH_TOO_LARGE")))
                .map(text -> text.split("\"", -1)[1])
                .contains("operate/troubleshooting.html#errors");
    }

    @Test
    void everyHeadingHasTheAnchorThatGitHubGivesIt() throws IOException {
        Path docs = ROOT.resolve("docs");
        List<String> pages =
                new Links(docs).files().stream().filter(file -> file.endsWith(".md")).toList();

        assertThat(pages).contains("reference/api.md");
        for (String page : pages) {
            String html = read(page.replace("README", "index").replace(".md", ".html"));
            assertThat(HEADING.matcher(html).results().map(heading -> heading.group(1)))
                    .as(page)
                    .containsExactlyInAnyOrderElementsOf(Page.read(docs.resolve(page)).anchors());
        }
    }

    @Test
    void navigationHasTheOrderOfTheIndex() throws IOException {
        assertThat(read("reference/glossary.html"))
                .containsSubsequence(
                        "start/tutorial.html",
                        "concepts/topics.html",
                        "recipes/json.html",
                        "operate/daily.html",
                        "operate/alerts.html",
                        "internals/testing.html");
    }

    @Test
    void linkToAFileOutsideOfTheManualShowsThatFile() throws IOException {
        String page = "source/deploy/helm/taffrail/values.yaml.html";

        assertThat(read("reference/helm-chart.html")).contains("href=\"../" + page + "\"");
        assertThat(read(page)).contains("storageClass");
    }

    private static String read(String file) throws IOException {
        return Files.readString(SITE.resolve(file));
    }
}
