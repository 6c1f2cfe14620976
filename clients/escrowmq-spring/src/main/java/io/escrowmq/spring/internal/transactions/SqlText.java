package io.escrowmq.spring.internal.transactions;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Tells from the text of a statement what the statement can do to its transaction. */
final class SqlText {
  private static final String COMMENTS = "(?:\\s++|/\\*(?!M?!).*?\\*/|--[^\\n]*+)*+";

  private static final Pattern ROWS =
      pattern(COMMENTS + "(?:select|insert|update|delete|with|merge|replace|values|\\(|$)");

  private static final Pattern TABLE_QUERY =
      pattern(COMMENTS + "select\\b.*?\\bfrom\\s++(?![\\w.\"]++\\s*+\\()");
  private static final Pattern ROLLBACK =
      pattern(
          COMMENTS
              + "(?:rollback|abort)(?:\\s+work|\\s+transaction)?"
              + "(?:\\s+to\\s+(?:savepoint\\s+)?[\"`]?([^\"`;\\s]+)|\\s*+(?:and\\b|;|$))");

  private static final Pattern LATER_ROLLBACK = pattern(";" + COMMENTS + "(?:rollback|abort)\\b");

  private static final List<String> SESSION_OR_OUTBOX =
      Stream.of("escrow_outbox", "escrowmq_send", "set_config")
          .flatMap(name -> Stream.of(name, name.toUpperCase(Locale.ROOT)))
          .toList();

  private SqlText() {}

  private static Pattern pattern(String regex) {
    return Pattern.compile(regex, Pattern.CASE_INSENSITIVE | Pattern.DOTALL);
  }

  /**
   * Returns whether a statement may overtake waiting messages: it is one query or change of rows,
   * and neither uses the outbox nor changes the session. False is always safe.
   */
  static boolean isPlain(String sql) {
    int end = sql.indexOf(';');
    return ROWS.matcher(sql).lookingAt()
        && (end < 0 || sql.substring(end + 1).isBlank())
        && SESSION_OR_OUTBOX.stream().noneMatch(sql::contains);
  }

  /** Returns whether a plain statement queries a table. A function's call may change rows. */
  static boolean queriesTable(String sql) {
    return TABLE_QUERY.matcher(sql).lookingAt();
  }

  /** Returns whether a script may have a rollback that {@link #rollbackTarget} does not find. */
  static boolean mayHideRollback(String sql) {
    return LATER_ROLLBACK.matcher(sql).find();
  }

  /** Returns the savepoint to which a statement rolls back; "" for the whole transaction. */
  static Optional<String> rollbackTarget(String sql) {
    Matcher rollback = ROLLBACK.matcher(sql);
    return rollback.lookingAt()
        ? Optional.of(Objects.requireNonNullElse(rollback.group(1), ""))
        : Optional.empty();
  }
}
