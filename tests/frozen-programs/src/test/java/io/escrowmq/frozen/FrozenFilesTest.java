package io.escrowmq.frozen;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Detects a frozen file that was edited, added or deleted. */
final class FrozenFilesTest {

  private static final Path RESOURCES = Path.of("src/test/resources");

  @Test
  void theProgramsHaveTheirRecordedChecksums() throws Exception {
    List<String> actual = new ArrayList<>();
    try (Stream<Path> files = Files.walk(RESOURCES.resolve("releases"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        byte[] digest = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file));
        actual.add(HexFormat.of().formatHex(digest) + "  " + RESOURCES.relativize(file));
      }
    }
    assertThat(actual)
        .as(
            "restore a frozen program, and correct the product; only a new release adds to SHA256SUMS")
        .containsExactlyInAnyOrderElementsOf(Files.readAllLines(RESOURCES.resolve("SHA256SUMS")));
  }
}
