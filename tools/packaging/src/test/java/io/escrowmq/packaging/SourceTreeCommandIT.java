package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.packaging.Commands.Run;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests when {@code ./mq} builds, and its verdict on tests, with scripts in place of Maven and
 * Java.
 */
final class SourceTreeCommandIT {
  @TempDir private Path tree;

  @BeforeEach
  void createTree() throws Exception {
    shell(
        0,
        """
        (cd "$SOURCES" && cp --parents mq tests/tiers.sh tests/parts/parts.sh \\
          tools/packaging/src/main/dist/lib/* "$HOME")
        mkdir bin
        echo 'JAVA_VERSION="25"' >release
        echo '    <module>mq-server</module>' >pom.xml
        cat >bin/mvn <<'END'
        #!/bin/sh
        [ "$2" != -v ] || exec echo 'Apache Maven 3.10.0'
        echo "$*" >>calls
        case "$*" in *--fail-never*) printf "${SECOND_OUTPUT:-}"; exit ;; esac
        printf "${OUTPUT:-}"
        exit "${EXIT:-0}"
        END
        printf '#!/bin/sh\\necho java "$@"\\n' >bin/java
        echo '#!/bin/sh' | tee bin/javac >bin/sleep
        chmod +x bin/*
        : >calls
        """);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "bench --help",
        "bench saga -h",
        "completion --help",
        "demo --help",
        "demo --python --help",
        "doctor --help",
        "help topic",
        "install --help",
        "migrate --help",
        "package --help",
        "plugin --help",
        "plugin install --help",
        "release --help",
        "server --dev --help",
        "sql submit --help",
        "storage check --help",
        "test --help",
        "test --gate --help",
        "test --parts run --help",
        "test --production --help",
        "test --simulate --help",
        "topic list --help",
        "version --help"
      })
  void helpBuildsNothingInAFreshClone(String command) throws Exception {
    assertThat(shell(0, "sh mq " + command)).startsWith("usage: ./mq ");
    assertThat(tree.resolve("calls")).isEmptyFile();
  }

  @Test
  void anOutdatedProgramPrintsItsHelpWithoutABuild() throws Exception {
    shell(0, "mkdir -p benchmarks/target && touch benchmarks/target/benchmarks.jar");

    assertThat(shell(0, "sh mq bench speed --help")).endsWith("/benchmarks.jar speed --help\n");
    assertThat(tree.resolve("calls")).isEmptyFile();
  }

  @Test
  void textThatOnlyContainsTheOptionIsNoRequestForHelp() throws Exception {
    assertThat(shell(0, "sh mq message send t 'try -h now' -- --help"))
        .contains("cli message send");
  }

  @Test
  void theServerStartsAfterTheDemoWithoutABuildUntilASourceChanges() throws Exception {
    assertThat(shell(0, "sh mq demo")).contains("/bank-transfer.jar --server-jar");
    assertThat(shell(0, "sh mq server && sh mq topic list")).contains("/mq-server.jar");
    assertThat(tree.resolve("calls")).content().hasLineCount(1);

    shell(0, "touch -d tomorrow pom.xml && sh mq server");
    assertThat(tree.resolve("calls")).content().hasLineCount(2);
  }

  @Test
  void aFailedBuildStartsNothingAndIsRepeated() throws Exception {
    assertThat(shell(1, "EXIT=1 OUTPUT='[ERROR] no such class' sh mq server"))
        .contains("no such class")
        .doesNotContain("mq-server.jar");
    shell(0, "sh mq server");
    assertThat(tree.resolve("calls")).content().hasLineCount(2);
  }

  @Test
  void theVerdictIsTheExitCodeOfMaven() throws Exception {
    String run = "OUTPUT='" + totals("INFO", 0) + "' sh mq test --all";

    assertThat(shell(0, run)).endsWith("3 passed, 0 failed\n");
    assertThat(shell(1, "EXIT=1 " + run)).contains("Maven has failed");
    assertThat(tree.resolve("calls")).content().doesNotContain("failure.ignore", "--fail-never");
  }

  @Test
  void aRunWithoutTestsFails() throws Exception {
    assertThat(shell(1, "sh mq test --all")).contains("no test has passed");
  }

  @Test
  void aMissingProgramFailsOnlyInContinuousIntegration() throws Exception {
    String run = "OUTPUT='left out: AnIT needs weed\\n" + totals("INFO", 0) + "' sh mq test --all";

    assertThat(shell(0, "CI= " + run)).contains("needs weed");
    assertThat(shell(1, "CI=true " + run)).contains("needs weed");
  }

  @Test
  void theModulesAfterAFailedOneAreTestedToo() throws Exception {
    String first =
        "[INFO] Running a.FirstTest$Inner\\n" + totals("ERROR", 1) + "[INFO] b SKIPPED\\n";
    String run =
        "EXIT=1 OUTPUT='%s' SECOND_OUTPUT='%s' sh mq test --all"
            .formatted(first, totals("ERROR", 2));

    assertThat(shell(1, run)).endsWith("3 passed, 3 failed\n");
    assertThat(tree.resolve("target/finished-tests")).hasContent("a/FirstTest.java");
  }

  private static String totals(String level, int failures) {
    return "[%s] Tests run: 3, Failures: %d, Errors: 0, Skipped: 0\\n".formatted(level, failures);
  }

  private String shell(int exitCode, String script) throws Exception {
    Map<String, String> variables =
        Map.of(
            "HOME",
            tree.toString(),
            "SOURCES",
            Commands.tree().toString(),
            "MQ_JAVA_HOME",
            tree.toString(),
            "MQ_FAST_START",
            "no",
            "MQ_MAVEN_ARGS",
            "",
            "PATH",
            tree + "/bin:" + System.getenv("PATH"));
    Run run = Commands.run(variables, "sh", "-ec", "cd; " + script);
    assertThat(run.code()).as(run.printed()).isEqualTo(exitCode);
    return run.printed();
  }
}
