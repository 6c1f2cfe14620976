package io.escrowmq.server.rest;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The parameter {@code search} of a list whose entries have several searchable texts. */
public final class ListSearch {
  private ListSearch() {}

  /** Whether the search text is absent, or is a part of one of the texts in any letter case. */
  public static boolean matches(@Nullable String search, List<String> texts) {
    String wanted = Objects.requireNonNullElse(search, "").strip().toLowerCase(Locale.ROOT);
    return wanted.isEmpty()
        || texts.stream().anyMatch(it -> it.toLowerCase(Locale.ROOT).contains(wanted));
  }
}
