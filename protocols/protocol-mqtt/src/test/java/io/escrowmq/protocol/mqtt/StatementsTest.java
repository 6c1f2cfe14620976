package io.escrowmq.protocol.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The table of the standard's statements names tests that exist. */
final class StatementsTest {

  private static final Path PAGE = Path.of("..", "..", "docs", "reference", "mqtt-statements.md");

  @Test
  void everyStatementIsThereOnceAndItsTestExists() throws Exception {
    String page = Files.readString(PAGE);

    assertThat(
            Pattern.compile("\\d+\\.\\d+\\.\\d+-\\d+")
                .matcher(page)
                .results()
                .map(MatchResult::group))
        .hasSize(251)
        .doesNotHaveDuplicates();
    for (MatchResult named :
        Pattern.compile("`(\\w+(?:Test|IT))\\.(\\w+)`").matcher(page).results().toList()) {
      assertThat(
              Class.forName(getClass().getPackageName() + "." + named.group(1))
                  .getDeclaredMethods())
          .extracting(Method::getName)
          .contains(named.group(2));
    }
  }
}
