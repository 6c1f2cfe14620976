package io.escrowmq.json.reader;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToIntFunction;

/** What a mistyped name was meant to be. */
public final class Spelling {

  private Spelling() {}

  /** The known name that is most like the given one, if any is like it at all. */
  public static Optional<String> nearest(String given, Collection<String> known) {
    return nearest(given, known, 2);
  }

  /** The same for long names, in which more letters may be wrong. */
  public static Optional<String> nearest(String given, Collection<String> known, int mostWrong) {
    String wanted = given.toLowerCase(Locale.ROOT);
    ToIntFunction<String> distance = name -> distance(wanted, name.toLowerCase(Locale.ROOT));
    return known.stream()
        .min(Comparator.comparingInt(distance))
        .filter(name -> distance.applyAsInt(name) <= Math.max(mostWrong, wanted.length() / 3));
  }

  /** Edits (insert, delete, replace) that lead from one text to the other. */
  public static int distance(String from, String to) {
    int[] previous = new int[to.length() + 1];
    for (int j = 0; j <= to.length(); j++) {
      previous[j] = j;
    }
    for (int i = 1; i <= from.length(); i++) {
      int[] current = new int[to.length() + 1];
      current[0] = i;
      for (int j = 1; j <= to.length(); j++) {
        int replace = previous[j - 1] + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
        current[j] = Math.min(replace, 1 + Math.min(previous[j], current[j - 1]));
      }
      previous = current;
    }
    return previous[to.length()];
  }
}
