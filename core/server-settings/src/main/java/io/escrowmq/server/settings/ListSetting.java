package io.escrowmq.server.settings;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Splits the text of a setting that has several values. */
final class ListSetting {

  private ListSetting() {}

  /**
   * Splits the text at the regular expression {@code separator}, strips the values and drops empty
   * values.
   */
  static List<String> split(@Nullable String text, String separator) {
    return text == null
        ? List.of()
        : Stream.of(text.split(separator, -1))
            .map(String::strip)
            .filter(it -> !it.isEmpty())
            .toList();
  }
}
