package io.escrowmq.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Unit tests start no child process and do not measure or wait for real time. */
final class TestTiersTest {

  private static final Pattern ONLY_IN_INTEGRATION_TESTS =
      Pattern.compile(
          "new ProcessBuilder|\\b(ServerProcess|DevPostgres|DevMariaDb|DevMySql|DevRocketMq)\\.start"
              + "|Thread\\.sleep\\(|\\.during\\(|System\\.nanoTime\\(\\) -|assertTimeout\\w*\\(");

  @Test
  void unitTestsUseNeitherProcessesNorRealTime() throws IOException {
    List<Path> unitTests = unitTests();
    List<String> violations = new ArrayList<>();
    for (Path test : unitTests) {
      ONLY_IN_INTEGRATION_TESTS
          .matcher(Files.readString(test))
          .results()
          .forEach(match -> violations.add(test + ": " + match.group()));
    }

    assertThat(unitTests).hasSizeGreaterThan(300);
    assertThat(violations).as("use a manual clock, or name the class *IT").isEmpty();
  }

  private static List<Path> unitTests() throws IOException {
    List<Path> tests = new ArrayList<>();
    for (String module : Repository.modules()) {
      Path sources = Repository.ROOT.resolve(module).resolve("src/test/java");
      if (Files.isDirectory(sources)) {
        try (Stream<Path> files = Files.walk(sources)) {
          files
              .filter(file -> file.toString().endsWith("Test.java"))
              .filter(file -> !file.endsWith("TestTiersTest.java"))
              .forEach(tests::add);
        }
      }
    }
    return tests;
  }
}
