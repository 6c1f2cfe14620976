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

/** Tests how {@code ./mq release} handles versions, in a small tree. */
final class ReleaseCommandIT {

  private static final String POM =
      """
      <project>
        <groupId>io.escrowmq</groupId>
        <version>%s</version>
        <dependency>
          <groupId>io.escrowmq</groupId>
        </dependency>
        <dependency>
          <groupId>org.example</groupId>
          <version>1.9.0</version>
        </dependency>
      </project>
      """;

  @TempDir private Path tree;

  @BeforeEach
  void createTree() throws Exception {
    for (String script :
        List.of(
            "mq",
            ".gitignore",
            "tests/tiers.sh",
            "tests/parts/parts.sh",
            "tools/packaging/release.sh",
            "tools/packaging/src/main/dist/lib/mq.sh")) {
      write(script, Files.readString(Commands.tree().resolve(script)));
    }
    write("pom.xml", POM.formatted("1.9.0"));
    write("docs/installing.md", "escrowmq-1.9.0.tar.gz, since 1.9.0\n");
    write("CHANGELOG.md", "## 2.0.1 (soon)\n## 2.0.0 (soon)\n## 1.9.0 (2027-01-01)\n");
    write("tests/compatibility-tests/src/test/resources/stores/1.9.0/raft.zip", "");
    write(
        "tests/parts/parts.txt",
        "kills 5 integration rest\ncuts 5 power-cuts rest\nold 5 mysql rest\n");
    write("tests/parts/gate.txt", "kills\n");
    write("tests/parts/results.tsv", "");
    shell(
        """
        git init -q && git config user.name test && git config user.email test@example.org &&
        git config commit.gpgsign false && git config tag.gpgsign false &&
        git add -A && git commit -q -m test
        """);
  }

  @Test
  void refusesAWrongVersionBeforeItBuilds() throws Exception {
    for (String bad : List.of("", "2.0", "v2.0.0", "2.0.0-SNAPSHOT", "02.0.0", "2.0.0\nx")) {
      assertThat(refusal(bad)).contains("is not a version");
    }
    assertThat(refusal("1.8.10")).contains("lower than 1.9.0");
    assertThat(refusal("1.10.0")).contains("CHANGELOG.md has no heading");
  }

  @Test
  void buildsARecordedVersionWithoutRecordingItAgain() throws Exception {
    assertThat(refusal("1.9.0")).contains("lacks the tag v1.9.0");
    shell("git tag v1.9.0");
    release("1.9.0");
    assertThat(tree.resolve("target/dist/arguments"))
        .content()
        .contains("javadoc")
        .doesNotContain("baselines");
  }

  @Test
  void refusesUncommittedChanges() throws Exception {
    write("Forgotten.java", "");
    assertThat(refusal("2.0.0")).contains("uncommitted changes", "Forgotten.java");
  }

  @Test
  void refusesUntilTheGateHasPassedOnTheseSources() throws Exception {
    assertThat(refusal("2.0.0")).containsPattern("kills +not-run");
    record("kills", "failed");
    assertThat(refusal("2.0.0")).containsPattern("kills +failed").doesNotContain("cuts");
    record("kills", "skipped");
    assertThat(refusal("2.0.0")).containsPattern("kills +skipped");

    record("kills", "passed");
    shell("touch Fix.java && git add -A && git commit -q -m fix");
    assertThat(refusal("2.0.0")).containsPattern("kills +not-run").contains("test --gate");
  }

  @Test
  void refusesWhileANightlyPartHasFailedOnAnySources() throws Exception {
    record("cuts", "failed");
    shell("touch Fix.java && git add -A && git commit -q -m fix");
    record("kills", "passed");

    assertThat(refusal("2.0.0")).containsPattern("cuts +failed").doesNotContain("old ");
  }

  @Test
  void onlyTheTaggedCommitHasTheVersion() throws Exception {
    record("kills", "passed");
    shell("echo >>CHANGELOG.md && sh mq test --parts skip cuts 'no root' && git commit -qam notes");
    assertThat(release("2.0.0")).contains("no root");

    assertThat(shell("git show v2.0.0:pom.xml")).isEqualTo(POM.formatted("2.0.0"));
    assertThat(shell("sh mq version")).isEqualTo("EscrowMQ 2.0.1-SNAPSHOT\n");
    assertThat(shell("git show v2.0.0:docs/installing.md"))
        .isEqualTo("escrowmq-2.0.0.tar.gz, since 1.9.0\n");
    assertThat(tree.resolve("docs/installing.md"))
        .hasContent("escrowmq-2.0.1-SNAPSHOT.tar.gz, since 1.9.0");
    assertThat(refusal("2.0.1")).contains("not-run");

    record("kills", "passed");
    release("2.0.1");
    assertThat(shell("git show v2.0.1:pom.xml")).isEqualTo(POM.formatted("2.0.1"));
    assertThat(shell("git show v2.0.1:docs/installing.md"))
        .isEqualTo("escrowmq-2.0.1.tar.gz, since 1.9.0\n");
  }

  /** Runs the command with stand-ins for the steps that build. */
  private String release(String version) throws Exception {
    return shell(
        """
        sh -c '. ./mq; . tests/tiers.sh; . tools/packaging/release.sh
        find_java() { :; }; check_recording() { :; }
        maven() { mkdir -p target/libraries/io/escrowmq; echo "$*" >target/arguments; }
        write_packages() { mkdir target/dist; cp target/arguments target/dist; }
        write_stores() { mkdir "$stores"; touch "$stores/raft.zip"; }
        release "$1"' ./mq version %s && git diff --exit-code HEAD
        """
            .formatted(version));
  }

  private void record(String part, String result) throws Exception {
    shell(
        """
        sh -c '. ./mq; . tests/tiers.sh; find_commit; record %s %s 300 ""' ./mq version &&
        git commit -q -a -m records
        """
            .formatted(part, result));
  }

  private String refusal(String version) throws Exception {
    Run run = Commands.run(Map.of(), "sh", tree.resolve("mq").toString(), "release", version);
    assertThat(run.code()).isOne();
    assertThat(tree.resolve("target/release")).doesNotExist();
    return run.printed();
  }

  private String shell(String script) throws Exception {
    return Commands.succeed("sh", "-c", "cd \"$0\" || exit; " + script, tree.toString());
  }

  private void write(String name, String text) throws IOException {
    Path file = tree.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }
}
