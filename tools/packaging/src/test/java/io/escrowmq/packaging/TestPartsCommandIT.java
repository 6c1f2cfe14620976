package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.packaging.Commands.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code ./mq test --parts} in a small tree, with a script in place of Maven. */
final class TestPartsCommandIT {
  @TempDir private Path tree;

  @BeforeEach
  void createTree() throws Exception {
    shell(
        0,
        """
        (cd "$SOURCES" && cp --parents mq .gitignore tests/tiers.sh tests/parts/parts.sh \\
          tools/packaging/src/main/dist/lib/mq.sh "$HOME")
        mkdir -p bin target/kept-checks/io/escrowmq/kept kits/kept-checks/src/main/java/io/escrowmq/kept m/src/test
        touch -t 202001010000 kits/kept-checks/src/main/java/io/escrowmq/kept/KeptChecks.java
        echo '    <module>mq-server</module>' >pom.xml
        touch tests/parts/results.tsv m/src/test/SlowIT.java target/kept-checks/io/escrowmq/kept/KeptChecks.class
        cat >bin/mvn <<'END'
        #!/bin/sh
        [ "$2" != -v ] || exec echo 'Apache Maven 3.10.0'
        echo "$*" >>target/calls
        echo "[INFO] Running io.escrowmq.${CLASS:-SlowIT}"
        echo "[INFO] Tests run: ${TESTS:-3}, Failures: ${FAILURES:-0}, Errors: 0, Skipped: ${SKIPPED:-0}"
        echo changed >>"${CHANGED:-/dev/null}"
        echo "${OUTPUT:-}"
        case "$*" in *install) ;; *) exit "${EXIT:-${FAILURES:-0}}" ;; esac
        END
        echo '#!/bin/sh' >bin/sleep
        chmod +x bin/*
        cat >tests/parts/parts.txt <<'END'
        method*2 5 integration SlowIT#long* -Dslice=SLICE
        class    5 integration SlowIT
        module   5 integration :m
        others   5 integration rest
        END
        printf '# the gate\\nmodule  a reason\\nclass\\n' >tests/parts/gate.txt
        git init -q && git config user.name test && git config user.email test@example.org
        git add -A && git commit -qm test
        """);
  }

  @Test
  void resumesWithOneBuildAndSelectsEachTestOnce() throws Exception {
    shell(0, "sh mq test --parts run class && git commit -qam records");
    assertThat(shell(0, "sh mq test --parts")).contains("4 not run (about 20 minutes)");

    assertThat(shell(0, "sh mq test --parts run")).contains("5 passed, 0 failed, 0 skipped");

    assertThat(Files.readAllLines(tree.resolve("target/calls")))
        .zipSatisfy(
            List.of(
                "-DskipTests install$",
                "-pl m .*it.test=SlowIT,!SlowIT#long\\*$",
                "-pl m .*it.test=SlowIT#long\\* -Dslice=1/2$",
                "-pl m .*it.test=SlowIT#long\\* -Dslice=2/2$",
                "-pl :m .*failsafe.excludesFile",
                "-pl !:m .*failsafe.excludesFile"),
            (call, pattern) -> assertThat(call).containsPattern(pattern));
    assertThat(tree.resolve("target/parts/excluded")).hasContent("**/SlowIT.java");
    assertThat(shell(0, "sh mq test --parts")).doesNotContain("other sources");
    assertThat(shell(0, "echo >pom.xml && git commit -qam change && sh mq test --parts"))
        .contains("(other sources)");
  }

  @Test
  void theGateResumesUntilASourceChanges() throws Exception {
    assertThat(shell(1, "CLASS=NotSlowIT sh mq test --gate")).contains("class has failed");
    shell(0, "echo text >README.md && git add -A && git commit -q --amend -m rewritten");

    assertThat(shell(0, "sh mq test --gate")).contains("the gate has passed on the source tree");
    shell(0, "sh mq test --gate");
    assertThat(results()).containsExactly("module passed", "class failed", "class passed");

    shell(0, "echo >pom.xml && git commit -qam fix && sh mq test --gate");
    assertThat(results()).endsWith("class passed", "module passed", "class passed");
  }

  @Test
  void aMarkdownResourceIsASource() throws Exception {
    shell(0, "sh mq test --parts run class");

    assertThat(shell(1, "echo text >m/src/test/steps.md && sh mq test --gate"))
        .contains("m/src/test/steps.md");
    assertThat(shell(0, "git add -A && git commit -qm resource && sh mq test --parts"))
        .contains("(other sources)");
    assertThat(shell(1, "CHANGED=m/src/test/steps.md sh mq test --gate"))
        .contains("files changed during");
  }

  @Test
  void theGateAcceptsNeitherASkipNorFurtherOptions() throws Exception {
    assertThat(shell(1, "MQ_MAVEN_ARGS=-DskipITs sh mq test --gate")).contains("MQ_MAVEN_ARGS");
    shell(0, "MQ_MAVEN_ARGS='--fail-never' sh mq test --parts run module");
    shell(0, "sh mq test --parts skip class 'too slow' && sh mq test --gate");

    assertThat(results())
        .containsExactly("module passed", "class skipped", "module passed", "class passed");
  }

  @Test
  void theGateStopsAtAFailureOrAnUnknownPart() throws Exception {
    shell(1, "FAILURES=1 sh mq test --gate");
    assertThat(shell(1, "echo typo >>tests/parts/gate.txt; git commit -qam a; sh mq test --gate"))
        .contains("the part typo");

    assertThat(results()).containsExactly("module failed");
  }

  @Test
  void anEngineAlternatesByNightAndItsFailureStaysListed() throws Exception {
    shell(
        0,
        """
        echo 'on-{a|b} 5 integration SlowIT#on{A|B} -Dengine={a|b}' >>tests/parts/parts.txt
        git commit -qam row
        mkdir target/bin && printf '#!/bin/sh\\necho $((NIGHT * 86400))' >target/bin/date
        chmod +x target/bin/date
        """);
    String onNight = "NIGHT=%d PATH=target/bin:$PATH sh mq test --parts %s";
    assertThat(shell(0, onNight.formatted(6, "names"))).contains("on-a").doesNotContain("on-b");
    assertThat(shell(0, onNight.formatted(7, "names"))).contains("on-b").doesNotContain("on-a");

    shell(1, "FAILURES=1 sh mq test --parts run on-b");
    shell(0, "sh mq test --parts run on-a class");

    assertThat(shell(0, onNight.formatted(6, ""))).containsPattern("on-b +failed");
    assertThat(tree.resolve("target/calls"))
        .content()
        .contains("it.test=SlowIT#onB -Dengine=b", "!SlowIT#onA,!SlowIT#onB");
  }

  @Test
  void aRowRunsOnlyTheExecutionsThatItNames() throws Exception {
    shell(0, "echo 'two 5 integration :n@a+b' >>tests/parts/parts.txt && git commit -qam row");
    shell(0, "sh mq test --parts run two others");

    assertThat(tree.resolve("target/calls"))
        .content()
        .containsPattern("-pl :n .* pre-integration-test \\S+-test@a \\S+-test@b failsafe:verify")
        .containsPattern("-pl !:m,!:n .* integration-test failsafe:verify");
  }

  @Test
  void aFailureAMissingProgramOrAnEmptySelectionFailsThePart() throws Exception {
    shell(1, "FAILURES=1 sh mq test --parts run class");
    shell(1, "OUTPUT='left out: SlowIT needs weed' sh mq test --parts run module");
    shell(1, "TESTS=0 sh mq test --parts run method-1");
    assertThat(shell(1, "sh mq test --parts run")).contains("2 passed, 3 failed", "needs weed");

    shell(0, "sh mq test --parts run class && sh mq test --parts skip module 'no weed here'");

    assertThat(shell(0, "sh mq test --parts"))
        .contains("no weed here (failed on ", "3 passed, 1 failed, 1 skipped");
  }

  @Test
  void aFailureOfMavenFailsThePartWhateverItsLogSays() throws Exception {
    assertThat(shell(1, "EXIT=1 sh mq test --parts run class")).contains("3 passed, 0 failed");
  }

  @Test
  void aPartWhoseTestsAreAllSkippedFails() throws Exception {
    assertThat(shell(1, "SKIPPED=3 sh mq test --parts run others")).contains("no test has passed");
  }

  @Test
  void aNamedClassThatDoesNotRunFailsThePart() throws Exception {
    assertThat(shell(1, "CLASS=NotSlowIT sh mq test --parts run class"))
        .contains("SlowIT has not run");
  }

  @Test
  void aPartWhoseFilesChangeGetsNoRecord() throws Exception {
    assertThat(shell(1, "CHANGED=pom.xml sh mq test --parts run class")).contains("files changed");
    assertThat(tree.resolve("tests/parts/results.tsv")).isEmptyFile();
  }

  @Test
  void refusesWrongInputWithoutARecord() throws Exception {
    assertThat(shell(1, "sh mq test --parts run typo class")).contains("no part or tier 'typo'");
    assertThat(shell(1, "sh mq test --parts skip class ' '")).contains("skip NAME REASON");
    assertThat(shell(1, "touch New.java; sh mq test --parts run")).contains("New.java");
    assertThat(tree.resolve("tests/parts/results.tsv")).isEmptyFile();
  }

  private List<String> results() throws IOException {
    return Files.readAllLines(tree.resolve("tests/parts/results.tsv")).stream()
        .map(row -> row.split("\t"))
        .map(cells -> cells[1] + " " + cells[2])
        .toList();
  }

  private String shell(int exitCode, String script) throws Exception {
    Map<String, String> variables =
        Map.of(
            "HOME", tree.toString(),
            "SOURCES", Commands.tree().toString(),
            "MQ_JAVA_HOME", System.getProperty("java.home"),
            "MQ_PYTHON", "unused",
            "PATH", tree + "/bin:" + System.getenv("PATH"));
    Run run = Commands.run(variables, "sh", "-ec", "cd; " + script);
    assertThat(run.code()).as(run.printed()).isEqualTo(exitCode);
    return run.printed();
  }
}
