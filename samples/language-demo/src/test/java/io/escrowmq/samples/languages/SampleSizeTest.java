package io.escrowmq.samples.languages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Counts the lines that messaging adds to an application, beyond its business code and its
 * connections. Closing braces count; imports, type aliases, comments and blank lines do not.
 */
@ParameterizedClass
@CsvSource({"python-bank,py", "node-bank,js"})
record SampleSizeTest(String sample, String extension) {
  private static final int MAX_LINE_LENGTH = 120;
  private static final Pattern DEFINITION =
      Pattern.compile("(?:export )?(?:async )?(?:def|class|const|function) (\\w+)");
  private static final Pattern BLANK_OR_COMMENT =
      Pattern.compile("\\s*((#|//|/\\*|\\*|\"\"\").*)?");

  @Test
  void sendingTakesOneLine() throws IOException {
    assertThat(definitions("bank").get("pay"))
        .filteredOn(
            line -> !line.matches("def pay.*|.*db\\.transaction\\(.*|.* enter\\(db, .*|}\\);"))
        .singleElement()
        .asString()
        .contains("escrow_send");
  }

  @Test
  void receivingOnceTakesAtMostThirteenLines() throws IOException {
    assertThat(messagingLines("receive", "once")).hasSizeLessThanOrEqualTo(13);
  }

  @Test
  void aStepWithItsUndoTakesAtMostTwentyTwoLines() throws IOException {
    assertThat(messagingLines("receive", "RefusedError", "step")).hasSizeLessThanOrEqualTo(22);
  }

  @Test
  void verifyingTakesAtMostSevenLines() throws IOException {
    assertThat(messagingLines("verify")).hasSizeLessThanOrEqualTo(7);
  }

  @Test
  void noMessagingLogicEscapesTheCount() throws IOException {
    assertThat(definitions("messaging"))
        .containsOnlyKeys("receive", "once", "verify", "RefusedError", "step");
    assertThat(Files.readAllLines(file("messaging")))
        .allMatch(line -> line.length() <= MAX_LINE_LENGTH);
    assertThat(file("connections")).content().doesNotContain("escrow_", "receipt");
    assertThat(file("bank")).content().doesNotContain("escrow_inbox", "escrow_step", "receipt");
  }

  private List<String> messagingLines(String... names) throws IOException {
    return Stream.of(names).map(definitions("messaging")::get).flatMap(List::stream).toList();
  }

  /** Returns the lines of code of each top-level definition. */
  private Map<String, List<String>> definitions(String name) throws IOException {
    Map<String, List<String>> definitions = new HashMap<>();
    List<String> current = new ArrayList<>();
    for (String line : Files.readAllLines(file(name))) {
      Matcher definition = DEFINITION.matcher(line);
      if (definition.lookingAt()) {
        current = new ArrayList<>();
        definitions.put(definition.group(1), current);
      }
      if (!BLANK_OR_COMMENT.matcher(line).matches()) {
        current.add(line);
      }
    }
    return definitions;
  }

  private Path file(String name) {
    return Path.of("..", sample, name + "." + extension);
  }
}
