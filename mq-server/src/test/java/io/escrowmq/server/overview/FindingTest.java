package io.escrowmq.server.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.server.overview.Finding.Severity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class FindingTest {

  /** More kinds than a person on call can know. Merge or demote one before you add another. */
  private static final int MAX_URGENT_KINDS = 25;

  private static final Path MANUAL = Path.of("..", "docs", "operating", "findings.md");
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| `(\\w+)` \\| `(ACT|LOOK)` \\|([^|]*)\\|");
  private static final Pattern NAME = Pattern.compile("`(\\w+)`");

  @Test
  void fewKindsAreUrgent() {
    assertThat(
            Stream.of(Code.values())
                .filter(it -> it.severity() == Severity.ACT)
                .map(Code::kind)
                .distinct())
        .hasSizeLessThanOrEqualTo(MAX_URGENT_KINDS);
  }

  @Test
  void theManualListsEveryCodeWithItsKindAndSeverity() throws IOException {
    List<String> listed = new ArrayList<>();
    ROW.matcher(Files.readString(MANUAL))
        .results()
        .forEach(row ->
            NAME.matcher(row.group(3).isBlank() ? "`" + row.group(1) + "`" : row.group(3))
                .results()
                .forEach(
                    code -> listed.add(row.group(1) + " " + row.group(2) + " " + code.group(1))));

    assertThat(listed)
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(Code.values())
                .map(it -> it.kind() + " " + it.severity() + " " + it)
                .toList());
  }
}
