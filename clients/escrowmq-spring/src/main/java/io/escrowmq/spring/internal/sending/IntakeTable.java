package io.escrowmq.spring.internal.sending;

import io.escrowmq.light.internal.TopicNames;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The table that {@code escrowmq_send} fills. The function's checks take as long as the insert
 * itself, so messages that obviously pass them are inserted directly.
 *
 * @param insertMinimal inserts topic and body only, which needs no privileges on other columns
 * @param insertFull inserts everything except a delivery time
 * @param returning the clause that makes either statement return the id
 * @param notifyRelay notifies the server's outbox relay if it is idle
 * @param checkedNanos the time of the last check that found no idle relay
 */
public record IntakeTable(
    String insertMinimal,
    String insertFull,
    String returning,
    String notifyRelay,
    AtomicLong checkedNanos) {

  /**
   * Finds the schema of the function {@code escrowmq_send}. Matches only the known version of the
   * function, because another version or a modified function may do more than insert a row.
   */
  private static final String FIND =
      "select quote_ident(n.nspname) from pg_proc p join pg_namespace n on n.oid = p.pronamespace"
          + " where p.oid = to_regprocedure('escrowmq_send(text, bytea, text, text, jsonb, text,"
          + " timestamptz)') and not p.prosecdef and obj_description(p.oid, 'pg_proc') = 'EscrowMQ"
          + " intake, functions 2'";

  /**
   * The interval between checks whether the server's outbox relay, which moves the table's rows to
   * their topics, is idle and must be notified. After moving a row, the relay keeps polling for
   * longer than this interval, so a row inserted between two checks is not missed.
   */
  private static final long RELAY_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * The header names that {@code escrowmq_send} treats specially, including the empty name. A
   * message with such a header must go through that function.
   */
  private static final Pattern SPECIAL = Pattern.compile("|TRAN_MSG|DELAY|TIMER_.*");

  private static final int MAX_BODY_BYTES = 4 << 20;

  /**
   * The maximum number of headers of a directly inserted message. This limit and {@link
   * #MAX_TEXT_CHARS} are so low that the message meets all limits of {@code escrowmq_send},
   * whatever characters it contains.
   */
  private static final int MAX_HEADERS = 10;

  private static final int MAX_TEXT_CHARS = 340;

  private static IntakeTable in(String schema) {
    return new IntakeTable(
        "insert into %s.escrow_intake (topic, body) values (?, ?)".formatted(schema),
        ("insert into %s.escrow_intake (topic, body, message_keys, tags, ordering_key, properties)"
                + " values (?, ?, ?, ?, ?, jsonb_object(?::text[], ?::text[]))")
            .formatted(schema),
        (" returning %s.escrow_intake_source() || upper(to_hex((enqueued_at_ms << 20) | (id &"
                + " 1048575)))")
            .formatted(schema),
        // Returns a row if an idle relay was notified. Skipped if prepared transactions are
        // enabled, because a transaction that has sent a notification cannot be prepared (XA).
        ("select pg_notify('escrowmq_intake', '') where exists (select 1 from"
                + " %s.escrow_intake_mover m where m.asleep) and"
                + " current_setting('max_prepared_transactions') = '0'")
            .formatted(schema),
        new AtomicLong(System.nanoTime() - RELAY_CHECK_INTERVAL_NANOS));
  }

  /**
   * Returns whether the message can be inserted directly, because {@code escrowmq_send} would
   * accept the message and only insert its row.
   */
  public static boolean accepts(MessageDraft message) {
    return message.deliverAt() == null
        && message.body().remaining() <= MAX_BODY_BYTES
        && TopicNames.isApplicationTopic(message.topic())
        && (isBare(message) || hasPlainTexts(message));
  }

  private static boolean isBare(MessageDraft message) {
    return message.tag() == null
        && message.orderingKey() == null
        && message.keys().isEmpty()
        && message.headers().isEmpty();
  }

  private static boolean hasPlainTexts(MessageDraft message) {
    return !"".equals(message.orderingKey())
        && message.headers().size() <= MAX_HEADERS
        && message.headers().keySet().stream().noneMatch(name -> SPECIAL.matcher(name).matches())
        && Stream.of(
                Stream.of(message.joinedKeys(), message.tag(), message.orderingKey()),
                message.headers().keySet().stream(),
                message.headers().values().stream())
            .flatMap(texts -> texts)
            .filter(Objects::nonNull)
            .allMatch(
                text -> text.length() <= MAX_TEXT_CHARS && text.chars().allMatch(c -> c >= ' '));
  }

  /** Inserts a row. Returns the message id only if needed, because it costs the database time. */
  String add(Connection connection, MessageDraft message, boolean needsId) throws SQLException {
    String insert = isBare(message) ? insertMinimal : insertFull;
    Object[] values =
        isBare(message)
            ? new Object[] {message.topic(), message.bytes()}
            : valuesOf(connection, message).toArray();
    String id = "";
    if (needsId) {
      id = Sql.on(connection).texts(insert + returning, values).get(0);
    } else {
      Sql.on(connection).update(insert, values);
    }
    notifyRelayIfIdle(connection);
    return id;
  }

  /**
   * Returns the topic, body, keys, tag, ordering key, header names and header values. Without
   * headers the last two are null, because the function would spend time inspecting an empty
   * object.
   */
  static List<@Nullable Object> valuesOf(Connection connection, MessageDraft message)
      throws SQLException {
    List<@Nullable Object> values = new ArrayList<>(List.of(message.topic(), message.bytes()));
    values.addAll(Arrays.asList(message.joinedKeys(), message.tag(), message.orderingKey()));
    List<String> names = List.copyOf(message.headers().keySet());
    for (List<String> texts : List.of(names, names.stream().map(message.headers()::get).toList())) {
      values.add(texts.isEmpty() ? null : connection.createArrayOf("text", texts.toArray()));
    }
    return values;
  }

  private void notifyRelayIfIdle(Connection connection) throws SQLException {
    long nowNanos = System.nanoTime();
    if (nowNanos - checkedNanos.get() >= RELAY_CHECK_INTERVAL_NANOS
        && Sql.on(connection).texts(notifyRelay).isEmpty()) {
      checkedNanos.set(nowNanos);
    }
  }

  /**
   * Returns the table behind {@code escrowmq_send}, if the application may insert rows directly
   * instead of calling that function.
   */
  public static Optional<IntakeTable> of(DatabaseAccess database) throws SQLException {
    // Each tenant's function may fill another table.
    return database.listsTenants() || database.routing().isPresent() || !database.canEnqueue()
        ? Optional.empty()
        : database.inspect(it -> Sql.on(it).text(FIND).map(IntakeTable::in));
  }
}
