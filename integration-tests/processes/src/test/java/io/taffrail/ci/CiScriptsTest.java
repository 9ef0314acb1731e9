// SPDX-License-Identifier: Apache-2.0
package io.taffrail.ci;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.node.Command;
import io.taffrail.node.Command.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the scripts in {@code .ci} with a fake Maven. */
@Tag("tools")
class CiScriptsTest {
    private static final String EXPIRED = "java.lang.AssertionError: not within PT1M30S: a leader";
    private static final String FINDING = "java.lang.AssertionError: record 7 is lost";

    /** Start of the fake, with functions that write a report as Surefire does. */
    private static final String MAVEN =
            """
            #!/usr/bin/env bash
            echo "$*" >>"$CALLS"
            reports=module/target/surefire-reports
            mkdir -p $reports
            passes() {
              echo "Tests run: 2, Failures: 0, Errors: 0, Skipped: 0, Time elapsed: 3.5 s -- in a.$1" >$reports/a.$1.txt
            }
            fails() {
              echo "Tests run: 1, Failures: 1, Errors: 0, Skipped: 0, Time elapsed: 9 s <<< FAILURE! -- in a.$1
            a.$1.works -- Time elapsed: 9 s <<< FAILURE!
            $2" >$reports/a.$1.txt
              return 1
            }
            """;

    @TempDir private Path checkout;
    @TempDir private Path programs;

    @BeforeEach
    void copyScripts() throws IOException {
        Command.of("cp", "-R", "../../.ci", checkout).run().requireDone();
        write(".ci/tools.sh", "install_tools() { :; }");
    }

    private Path write(String file, String text) throws IOException {
        Files.createDirectories(checkout.resolve(file).getParent());
        return Files.writeString(checkout.resolve(file), text);
    }

    private Outcome run(String command, String maven) throws IOException {
        assertThat(
                        Files.writeString(programs.resolve("mvn"), MAVEN + maven)
                                .toFile()
                                .setExecutable(true))
                .isTrue();
        return Command.of("bash", "-c", command)
                .in(checkout)
                .with("PATH", programs + ":" + System.getenv("PATH"))
                .with("CALLS", programs.resolve("calls").toString())
                .with("TMPDIR", programs.toString())
                .run();
    }

    private List<String> calls() throws IOException {
        return Files.readAllLines(programs.resolve("calls"));
    }

    @Test
    void theScriptsPassTheLinter() throws IOException {
        Command.of("shellcheck", "--version").runToInstall();
        Command.of(
                        "shellcheck",
                        "--external-sources",
                        "--check-sourced",
                        ".ci/run",
                        ".ci/soak",
                        "dist/release",
                        "dist/version")
                .in(Path.of("../.."))
                .run()
                .requireDone();
    }

    @Test
    void theRunHasVerifyAndEverySuiteThatVerifyLeavesOut() throws IOException {
        assertThat(run(".ci/run", "passes OneIT").requireDone())
                .contains("3 s  OneIT", "16 passed, 0 failed");
        assertThat(calls().get(0)).endsWith(" verify");
        List<String> suites =
                calls().stream()
                        .skip(1)
                        .map(call -> call.replaceAll(".*-Dsuite=(\\w+).*", "$1"))
                        .toList();
        assertThat(Path.of("../../pom.xml"))
                .content()
                .contains("<test.excluded.groups>" + String.join(",", suites) + ",soak,fuzz<");
    }

    @Test
    void theRunNamesTheClassesOfASuiteAndBuildsOnlyOnce() throws IOException {
        write("module/src/test/java/OneIT.java", "@Tag(\"faults\")");
        write("module/src/test/java/SomeTests.java", "    @Tag(\"faults\")");
        write("other/src/test/java/TwoIT.java", "class TwoIT implements SomeTests");
        write("other/src/test/java/ThreeIT.java", "@Tag(\"tier\")");

        run(".ci/run faults tier", "passes OneIT").requireDone();

        assertThat(calls().get(0)).endsWith(" -Dtest=OneIT,TwoIT").doesNotContain("-Dbuilt");
        assertThat(calls().get(1)).endsWith(" -Dtest=ThreeIT").contains("-Dbuilt");
    }

    /** The scripts would not find the tests that inherit such a tag. */
    @Test
    void onlyClassesThatRunHaveTags() throws IOException {
        String script =
                """
                source .ci/maven.sh
                files_matching '^ *@Tag\\(' --include='*.java' | while read -r file; do
                  [[ $file == *Tests.java ]] || { [[ $file == *Test.java || $file == *IT.java ]] && ! grep -q '^[a-z ]*abstract class' "$file"; } || echo "$file"
                done
                """;

        assertThat(Command.of("bash", "-c", script).in(Path.of("../..")).run().requireDone())
                .isBlank();
    }

    @Test
    void theRunFailsWithoutTests() throws IOException {
        assertThat(run(".ci/run fault", "passes OneIT").exitCode()).isEqualTo(2);
        assertThat(run(".ci/run faults", "true").exitCode()).isEqualTo(1);
    }

    @Test
    void theRunRepeatsAnExpiredDeadlineAndPrintsBothResults() throws IOException {
        String maven =
                "if [[ $* == *-Dtest=a.OneIT ]]; then passes OneIT; else fails OneIT '%s'; fi"
                        .formatted(EXPIRED);
        assertThat(run(".ci/run faults", maven).requireDone())
                .contains("faults: FAILED", EXPIRED, "REPEATED for a.OneIT");
    }

    @Test
    void theRunRepeatsOnlyOnce() throws IOException {
        assertThat(run(".ci/run faults", "fails OneIT '%s'".formatted(EXPIRED)).exitCode())
                .isEqualTo(1);
        assertThat(calls()).hasSize(2);
    }

    @Test
    void theRunNeverRepeatsAfterAFinding() throws IOException {
        Outcome outcome =
                run(
                        ".ci/run faults",
                        "fails OneIT '%s'; fails TwoIT '%s'".formatted(EXPIRED, FINDING));
        assertThat(outcome.exitCode()).isEqualTo(1);
        assertThat(outcome.output()).contains("Failed: a.TwoIT.works\n" + FINDING);
        assertThat(calls()).hasSize(1);
    }

    @Test
    void theRunRepeatsNothingIfAModuleDidNotRun() throws IOException {
        String maven =
                "echo '[INFO] Taffrail: cli ..... SKIPPED'; fails OneIT '%s'".formatted(EXPIRED);
        assertThat(run(".ci/run faults", maven).exitCode()).isEqualTo(1);
        assertThat(calls()).hasSize(1);
    }

    @Test
    void theRunFailsASuiteAtItsTimeLimit() throws IOException {
        write(".ci/suites", "faults 0 min\n");
        Outcome outcome = run(".ci/run faults", "sleep 1000");
        assertThat(outcome.exitCode()).isEqualTo(1);
        assertThat(outcome.output()).contains("FAILED at its time limit");
    }

    @Test
    void theSoakRunsEachKindRenewsSeedsAndSaysHowToRepeatAFailure() throws IOException {
        Path seeds = write("integration-tests/simulation/known-seeds.txt", "BUG 1");
        write(
                "integration-tests/simulation/src/test/java/BugsTest.java",
                "KnownSeeds.ofThisBuild()");
        write("module/src/test/java/SeedsTest.java", "  @Tag(\"seeds\")");
        write("module/src/test/java/FuzzTest.java", "@Tag(\"fuzz\")");
        write("module/src/test/java/SomeTests.java", "@Tag(\"soak\")");
        write("module/src/test/java/LongIT.java", "class LongIT implements SomeTests");
        String maven =
                """
                case $* in
                  *BugsTest*) echo 'BUG 2' >integration-tests/simulation/known-seeds.txt; passes BugsTest ;;
                  *LongIT*) fails LongIT '%s' ;;
                  *) passes OneTest ;;
                esac
                """
                        .formatted(FINDING);
        String commit =
                "git init -q && git -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m a";

        // Bash continues to count from an inherited SECONDS.
        Outcome outcome = run(commit + " && env SECONDS=50 .ci/soak 1", maven);

        assertThat(outcome.exitCode()).as(outcome.output()).isEqualTo(1);
        String failed =
                calls().stream().filter(call -> call.contains("LongIT")).findFirst().orElseThrow();
        assertThat(outcome.output())
                .contains(
                        "SeedsTest -Dsuite=seeds ... passed",
                        "FuzzTest -Dsuite=fuzz ... passed",
                        FINDING,
                        "Repeat it with: mvn " + failed.substring(failed.indexOf("verify")));
        assertThat(seeds).hasContent("BUG 2");
    }
}
