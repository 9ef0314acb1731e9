// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport.reports;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.testsupport.reports.TestCase.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Judges reports in Surefire's form. {@code SurefireReportsTest} does so with real ones. */
class VerdictTest {
    private static final String PASS = "<system-out><![CDATA[<failure/>]]></system-out>";
    private static final String SKIP =
            "<skipped type=\"org.opentest4j.TestAbortedException\"><![CDATA["
                    + "org.opentest4j.TestAbortedException: Assumption failed: needs root]]></skipped>";
    private static final String LATE =
            failure("io.taffrail.testsupport.EnvironmentFailure", "not in time");
    private static final String FINDING = failure("java.lang.AssertionError", "record 7 is lost");
    private static final String DOWNLOAD =
            "[ERROR] Failed to execute goal on project cli: Could not transfer artifact a:b:jar:1";
    private static final String CRASH =
            "[ERROR] Failed to execute goal maven-surefire-plugin: The forked VM terminated";

    @TempDir private Path first;
    @TempDir private Path second;

    private static String failure(String type, String message) {
        return "<failure message=\"%2$s\" type=\"%1$s\"><![CDATA[%1$s: %2$s\n\tat a.B.c(B.java:1)\n]]></failure>"
                .formatted(type, message);
    }

    private static void report(Path folder, String name, String... results) throws IOException {
        StringBuilder xml = new StringBuilder("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
        xml.append(
                String.format(
                        Locale.ROOT,
                        "<testsuite version=\"3.0.2\" name=\"io.taffrail.%s\" time=\"1.5\" errors=\"0\" failures=\"%d\">",
                        name,
                        List.of(results).stream()
                                .filter(each -> each.startsWith("<failure"))
                                .count()));
        for (int i = 0; i < results.length; i++) {
            xml.append(
                    "<testcase name=\"test%d\" classname=\"io.taffrail.%s$Nested\" time=\"0.1\">%s</testcase>"
                            .formatted(i, name, results[i]));
        }
        Files.writeString(
                folder.resolve("TEST-io.taffrail." + name + ".xml"), xml + "</testsuite>");
        Files.writeString(folder.resolve("io.taffrail." + name + "-output.txt"), "");
        Files.writeString(folder.resolve("null-output.txt"), "");
    }

    private Verdict verdict(int exitCode, String... log) throws IOException {
        return Verdict.of(exitCode, List.of(log), ReportFiles.read(first));
    }

    private Reports both() throws IOException {
        return ReportFiles.read(first).after(ReportFiles.read(second));
    }

    @Test
    void aRunPassesOnlyIfATestHasPassedAndMavenHasSucceeded() throws IOException {
        assertThat(verdict(0)).isEqualTo(Verdict.EMPTY);
        report(first, "ATest", SKIP);
        assertThat(verdict(0)).isEqualTo(Verdict.EMPTY);
        report(first, "BTest", PASS);
        assertThat(verdict(0)).isEqualTo(Verdict.PASSED);
        assertThat(verdict(1, CRASH)).isEqualTo(Verdict.FAILED);
        assertThat(JudgeRun.details(ReportFiles.read(first)))
                .containsExactly("    skipped: needs root");
    }

    @Test
    void classesAreRepeatedOnlyIfNothingElseIsWrong() throws IOException {
        report(first, "ATest", PASS, LATE);
        assertThat(verdict(0)).isEqualTo(Verdict.REPEAT_CLASSES);
        assertThat(ReportFiles.read(first).failedClasses()).containsExactly("io.taffrail.ATest");
        assertThat(verdict(1, CRASH)).isEqualTo(Verdict.FAILED);
        report(first, "BTest", FINDING);
        assertThat(verdict(0)).isEqualTo(Verdict.FAILED);
    }

    @Test
    void aSimulationIsNeverRepeated() throws IOException {
        report(
                first,
                "simulation.ATest",
                failure("java.util.concurrent.TimeoutException", "a call"));
        assertThat(verdict(0)).isEqualTo(Verdict.FAILED);
    }

    @Test
    void mavenIsRepeatedAfterAFailedDownloadOnlyIfNothingElseIsWrong() throws IOException {
        assertThat(verdict(1, DOWNLOAD)).isEqualTo(Verdict.REPEAT_ALL);
        assertThat(verdict(1, DOWNLOAD, CRASH)).isEqualTo(Verdict.FAILED);
        assertThat(verdict(137, DOWNLOAD)).isEqualTo(Verdict.FAILED);
        report(first, "ATest", FINDING);
        assertThat(verdict(1, DOWNLOAD)).isEqualTo(Verdict.FAILED);
    }

    @Test
    void aMissingOrTruncatedReportFailsTheRun() throws IOException {
        report(first, "ATest", PASS);
        report(first, "BTest", PASS);
        Path report = first.resolve("TEST-io.taffrail.BTest.xml");
        Files.writeString(report, Files.readString(report).replace("</testsuite>", ""));
        assertThat(verdict(0)).isEqualTo(Verdict.FAILED);
        Files.delete(report);
        assertThat(verdict(0)).isEqualTo(Verdict.FAILED);
    }

    @Test
    void aRepetitionReplacesTheResultsOfItsClasses() throws IOException {
        report(first, "ATest", PASS, LATE);
        report(first, "BTest", PASS, SKIP);
        report(second, "ATest", PASS, PASS);
        assertThat(Verdict.of(0, List.of(), both())).isEqualTo(Verdict.PASSED);
        assertThat(both().with(Result.PASSED)).hasSize(3);
        assertThat(both().with(Result.SKIPPED)).hasSize(1);
    }

    @Test
    void aRepetitionMustRunWhatHasFailed() throws IOException {
        report(first, "ATest", PASS, LATE);
        report(first, "BTest", PASS);
        assertThat(Verdict.of(0, List.of(), both())).isEqualTo(Verdict.FAILED);
        report(second, "ATest", PASS, SKIP);
        assertThat(Verdict.of(0, List.of(), both())).isEqualTo(Verdict.FAILED);
    }
}
