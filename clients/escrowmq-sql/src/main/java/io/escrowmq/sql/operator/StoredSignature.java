package io.escrowmq.sql.operator;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The state signature that an earlier version of a script has left for a store, and the rules by
 * which a later version may differ from it.
 *
 * @param current describes the rows that the version writes
 * @param first the signature with which the store was created. Brokers know only this signature,
 *     and the names of the store's steps are derived from it
 */
record StoredSignature(String current, String first) {
  private static final String SEPARATOR = "\nfirst: ";

  /** Matches a DISTINCT call of a GROUP BY or of an OVER, up to its arguments. */
  private static final Pattern DISTINCT = Pattern.compile("\\(DISTINCT |DISTINCT [\\w$]+\\(");

  /**
   * Matches a string, a decimal type with its precision and scale, a timestamp type, whose
   * fractional digits count as its scale, or a decimal constant.
   */
  private static final Pattern TOKEN =
      Pattern.compile(
          "'[^']*'|(?:DECIMAL\\((\\d{1,2}),|TIMESTAMP\\()(\\d{1,2})\\)|(?<=[ (-])(\\d+\\.\\d+|0E-\\d{1,2})(?=[,)])");

  private static final Pattern ITEM_END = Pattern.compile(", |]");

  static StoredSignature parse(String text) {
    int end = text.indexOf(SEPARATOR);
    return end < 0
        ? new StoredSignature(text, text)
        : new StoredSignature(text.substring(0, end), text.substring(end + SEPARATOR.length()));
  }

  String text() {
    return current.equals(first) ? current : current + SEPARATOR + first;
  }

  /**
   * Returns the index in {@code items} of each element of a list in a signature, or empty if an
   * element is not among the items. The sizes of decimals and timestamps may differ.
   */
  static Optional<List<Integer>> indexesIn(String signature, String label, List<String> items) {
    String opening = "; " + label + " [";
    if (!signature.contains(opening)) {
      return Optional.empty();
    }
    List<Integer> indexes = new ArrayList<>();
    List<String> shapes = items.stream().map(StoredSignature::withoutSizes).toList();
    int start = signature.indexOf(opening) + opening.length();
    // An element may contain commas and brackets, so each possible end is tried.
    Matcher end = ITEM_END.matcher(signature).region(start, signature.length());
    while (end.find()) {
      String element = signature.substring(start, end.start());
      String shape = withoutSizes(element);
      Optional<Integer> match =
          IntStream.range(0, items.size())
              .boxed()
              .filter(it -> !indexes.contains(it) && shapes.get(it).equals(shape))
              .min(Comparator.comparing(it -> !items.get(it).equals(element)));
      match.ifPresent(indexes::add);
      if (match.isPresent() || element.isEmpty()) {
        if (end.group().equals("]")) {
          return Optional.of(indexes);
        }
        start = end.end();
      }
    }
    return Optional.empty();
  }

  /**
   * Whether the next signature differs at most in decimals and timestamps with a larger precision
   * or scale.
   */
  boolean widensTo(String next) {
    List<MatchResult> before = sizedTypes(current);
    List<MatchResult> after = sizedTypes(next);
    return before.size() == after.size()
        && withoutSizes(current).equals(withoutSizes(next))
        && IntStream.range(0, before.size()).allMatch(i -> widens(before.get(i), after.get(i)));
  }

  private boolean widens(MatchResult before, MatchResult after) {
    int addedDigits =
        before.group(1) == null
            ? 0
            : Integer.parseInt(after.group(1)) - Integer.parseInt(before.group(1));
    int addedScale = Integer.parseInt(after.group(2)) - Integer.parseInt(before.group(2));
    return addedDigits >= 0 && (addedScale == 0 || (addedScale > 0 && !mayBeIdentity(before)));
  }

  /**
   * Whether the column of a type may be part of a key or of a DISTINCT value. Those are compared as
   * bytes, which include the scale.
   */
  private boolean mayBeIdentity(MatchResult type) {
    int end = Math.max(0, type.start() - 1);
    int start = end;
    while (start > 0 && " [<".indexOf(current.charAt(start - 1)) < 0) {
      start--;
    }
    return identities(current).contains(current.substring(start, end));
  }

  /** Returns the parts of a signature that describe keys and DISTINCT values. */
  static String identities(String signature) {
    int keysEnd = signature.indexOf("]; ");
    StringBuilder parts =
        new StringBuilder(keysEnd < 0 ? signature : signature.substring(0, keysEnd));
    for (MatchResult call : DISTINCT.matcher(signature).results().toList()) {
      parts.append(' ').append(signature, call.start(), endOfCall(signature, call.end()));
    }
    return parts.toString();
  }

  private static int endOfCall(String signature, int firstArgument) {
    int end = firstArgument;
    boolean quoted = false;
    for (int depth = 1; depth > 0 && end < signature.length(); end++) {
      char next = signature.charAt(end);
      quoted ^= next == '\'';
      if (!quoted && (next == '(' || next == ')')) {
        depth += next == '(' ? 1 : -1;
      }
    }
    return end;
  }

  private static List<MatchResult> sizedTypes(String signature) {
    return TOKEN.matcher(signature).results().filter(it -> it.group(2) != null).toList();
  }

  static String withoutSizes(String signature) {
    return TOKEN
        .matcher(signature)
        .replaceAll(it -> {
          if (it.group(3) != null) {
            return new BigDecimal(it.group(3)).stripTrailingZeros().toPlainString();
          }
          return it.group(2) != null ? it.group().substring(0, it.group().indexOf('(')) : "$0";
        });
  }
}
