package io.escrowmq.server.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.server.overview.Finding.Severity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class FindingTest {

  /** More codes than a person on call can know. Merge or demote one before you add another. */
  private static final int MAX_URGENT_CODES = 25;

  private static final Path MANUAL = Path.of("..", "docs", "operating", "findings.md");
  private static final Pattern ROW = Pattern.compile("(?m)^\\| `(\\w+)` \\| `(ACT|LOOK)` \\|");

  @Test
  void fewCodesAreUrgent() {
    assertThat(Stream.of(Code.values()).filter(it -> it.severity() == Severity.ACT))
        .hasSizeLessThanOrEqualTo(MAX_URGENT_CODES);
  }

  @Test
  void theManualListsEveryCodeWithItsSeverity() throws IOException {
    assertThat(
            ROW.matcher(Files.readString(MANUAL))
                .results()
                .map(row -> row.group(1) + " " + row.group(2)))
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(Code.values()).map(it -> it + " " + it.severity()).toList());
  }
}
