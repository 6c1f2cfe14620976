package io.escrowmq.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Every language says everything, and what the pages ask for is there. */
final class LanguagesTest {

  /** A text by its key, or one of two by a condition. */
  private static final Pattern ASKED =
      Pattern.compile("\\bt\\((?:[^'`()]*\\? *'([a-z][\\w.-]*)' *: *)?'([a-z][\\w.-]*)'");

  /** A text whose key begins like this and ends with a value: that of a state, say. */
  private static final Pattern BEGINNING = Pattern.compile("\\bt\\(`([a-z.]+\\.)\\$\\{");

  private static final Pattern VALUE = Pattern.compile("\\{(\\w+)");

  private final SortedMap<String, String> english = ConsoleSource.texts("en");
  private final SortedMap<String, String> chinese = ConsoleSource.texts("zh");

  @Test
  void languagesHaveTheSameKeys() {
    assertThat(english).isNotEmpty();
    assertThat(chinese.keySet()).containsExactlyElementsOf(english.keySet());
  }

  /** A number that one language leaves out is a number that its readers do not see. */
  @Test
  void translationsHaveTheSameValues() {
    Map<String, SortedSet<String>> expected =
        english.entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, text -> values(text.getValue())));
    assertThat(chinese)
        .allSatisfy((key, text) -> assertThat(values(text)).as(key).isEqualTo(expected.get(key)));
  }

  private static SortedSet<String> values(String text) {
    SortedSet<String> values = new TreeSet<>();
    for (Matcher value = VALUE.matcher(text); value.find(); ) {
      values.add(value.group(1));
    }
    return values;
  }

  @Test
  void everyTextThatThePagesAskForIsThere() {
    SortedSet<String> asked = new TreeSet<>();
    SortedSet<String> beginnings = new TreeSet<>();
    for (Path script : ConsoleSource.scripts()) {
      String text = ConsoleSource.text(script);
      for (Matcher key = ASKED.matcher(text); key.find(); ) {
        asked.add(key.group(2));
        if (key.group(1) != null) {
          asked.add(key.group(1));
        }
      }
      for (Matcher beginning = BEGINNING.matcher(text); beginning.find(); ) {
        beginnings.add(beginning.group(1));
      }
    }
    assertThat(asked).hasSizeGreaterThan(100).isSubsetOf(english.keySet());
    assertThat(beginnings)
        .isNotEmpty()
        .allMatch(
            beginning -> english.keySet().stream().anyMatch(key -> key.startsWith(beginning)));
  }
}
