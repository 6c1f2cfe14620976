package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.process.ServerCommand;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.sending.EnqueuePath;
import io.escrowmq.spring.internal.sending.IntakeTable;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.postgresql.PGConnection;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Tests rows that are inserted without {@code escrowmq_send}, into intake tables that no server
 * reads.
 */
@ExtendWith(TestServer.class)
@Tag("campaign")
class IntakeTableIT {

  private static final List<String> TOPICS =
      List.of("t", "a%b|c-d_e", "t".repeat(127), "t".repeat(128), "%t", "a b", "ä");

  private static final List<String> TEXTS =
      List.of("a", "", "k".repeat(340), "€".repeat(340), "€".repeat(500), "\u0001", "\"\\", "x\ny");

  private static final List<String> NAMES =
      List.of("a", "b \"c\"", "€".repeat(340), "", "TRAN_MSG", "DELAY", "TIMER_DELAY_MS", "\u0002");

  @Test
  void whatIsWrittenWithoutTheFunctionItWouldWriteTheSame(TestServer.Running running)
      throws SQLException {
    PGSimpleDataSource source = tables(running, "alone");
    BusinessDatabase database = new BusinessDatabase(source);
    TransactionTemplate transaction =
        new TransactionTemplate(new DataSourceTransactionManager(source));
    JdbcTemplate sql = new JdbcTemplate(source);
    EnqueuePath direct = new EnqueuePath(database, IntakeTable.of(database.access()));
    EnqueuePath byFunction = new EnqueuePath(database, Optional.empty());
    assertThat(direct.table()).isPresent();
    Random random = new Random(34);
    int taken = 0;
    for (int i = 0; i < 500; i++) {
      MessageDraft message = draft(random);
      if (IntakeTable.accepts(message)) {
        taken++;
        assertThat(written(transaction, sql, direct, message))
            .isEqualTo(written(transaction, sql, byFunction, message));
      }
    }
    assertThat(taken).isBetween(50, 450);
  }

  @Test
  void aServerThatSleepsIsCalled(TestServer.Running running) throws SQLException {
    PGSimpleDataSource source = tables(running, "asleep");
    BusinessDatabase database = new BusinessDatabase(source);
    EnqueuePath direct = new EnqueuePath(database, IntakeTable.of(database.access()));
    TransactionTemplate transaction =
        new TransactionTemplate(new DataSourceTransactionManager(source));
    MessageDraft message = draft("t", null, Map.of());
    try (Connection server = source.getConnection()) {
      new JdbcTemplate(source).update("insert into escrow_intake_mover values (0, true)");
      server.createStatement().execute("listen escrowmq_intake");
      transaction.executeWithoutResult(status -> direct.add(message));
      assertThat(server.unwrap(PGConnection.class).getNotifications(30_000)).hasSize(1);
    }
  }

  /** Inserts one row without and one with a returned id, reads both, and removes them again. */
  private static List<Map<String, Object>> written(
      TransactionTemplate transaction, JdbcTemplate sql, EnqueuePath path, MessageDraft message) {
    List<Map<String, Object>> rows = new ArrayList<>();
    transaction.executeWithoutResult(status -> {
      status.setRollbackOnly();
      path.add(message);
      String id = path.addForId(message);
      rows.addAll(
          sql.queryForList(
              "select topic, body::text, message_keys, tags, properties::text, ordering_key,"
                  + " deliver_at_ms, escrow_intake_source() || upper(to_hex((enqueued_at_ms << 20)"
                  + " | (id & 1048575))) = ? as known from escrow_intake order by id",
              id));
    });
    assertThat(rows).extracting(row -> row.get("known")).containsExactly(false, true);
    return rows;
  }

  private static MessageDraft draft(Random random) {
    Map<String, String> headers = new HashMap<>();
    for (int i = random.nextInt(4); i > 0; i--) {
      headers.put(any(random, NAMES), any(random, TEXTS));
    }
    return draft(any(random, TOPICS), random.nextBoolean() ? any(random, TEXTS) : null, headers);
  }

  private static MessageDraft draft(
      String topic, @Nullable String text, Map<String, String> headers) {
    ByteBuffer body = ByteBuffer.wrap(new byte[] {1, 0, -1});
    List<String> keys = text == null ? List.of() : List.of(text, "k");
    return new MessageDraft(topic, body, text, keys, text, null, null, headers, null);
  }

  /** Prefers the first texts of the list, so that many messages are valid. */
  private static String any(Random random, List<String> texts) {
    return texts.get(random.nextInt(3) == 0 ? random.nextInt(texts.size()) : 0);
  }

  private static PGSimpleDataSource tables(TestServer.Running running, String schema)
      throws SQLException {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(running.postgres().url(schema));
    String script =
        ServerCommand.run(
            ServerProcess.jar(), "intake", "ddl", "--vendor=postgresql", "--schema=" + schema);
    try (Connection connection = DriverManager.getConnection(running.postgres().url(schema))) {
      connection.createStatement().execute(script);
    }
    return source;
  }
}
