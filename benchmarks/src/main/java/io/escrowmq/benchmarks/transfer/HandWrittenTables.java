package io.escrowmq.benchmarks.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;

/**
 * The statements of a hand-written outbox and inbox. The {@link Rung} selects minimal tables, or
 * EscrowMQ's tables with the values that the libraries write. Thread-safe.
 */
final class HandWrittenTables {

  private static final HexFormat MESSAGE_IDS = HexFormat.of().withUpperCase();

  private final String topic;
  private final BankLedger ledger;
  private final boolean postgres;
  private final boolean escrowInbox;
  private final boolean escrowOutbox;

  /** A row of the outbox. */
  @SuppressWarnings("ArrayRecordComponent") // instances are never compared
  record Row(long id, byte[] body) {}

  /** A received transfer, with the body from which it was read. */
  @SuppressWarnings("ArrayRecordComponent") // instances are never compared
  record Delivery(BankTransfer transfer, byte[] body) {}

  /** Creates the tables. */
  HandWrittenTables(String topic, BankLedger ledger, boolean postgres, Rung rung) {
    this.topic = topic;
    this.ledger = ledger;
    this.postgres = postgres;
    this.escrowInbox = rung.includes(Rung.INBOX_TABLE);
    this.escrowOutbox = rung.includes(Rung.OUTBOX_TABLE);
    if (escrowInbox) {
      create(ApplicationTable.INBOX);
    } else {
      ledger.define("create table inbox (id bigint primary key)");
    }
    if (escrowOutbox) {
      create(ApplicationTable.OUTBOX);
    } else {
      ledger.define(
          postgres
              ? "create table outbox (id bigserial primary key, topic text, body bytea)"
              : "create table outbox (id bigint auto_increment primary key, topic text, body blob)");
    }
  }

  void create(ApplicationTable table) {
    TableSchema.DEFAULT
        .statements(postgres ? DatabaseVendor.POSTGRESQL : DatabaseVendor.MYSQL, table)
        .forEach(ledger::define);
  }

  /** Inserts a message in the caller's transaction. The minimal table has no headers. */
  void insertMessage(BankTransfer transfer, byte[] body, Map<String, String> headers) {
    if (!escrowOutbox) {
      ledger
          .entities()
          .ifPresentOrElse(
              entities -> entities.addToOutbox(topic, body),
              () ->
                  ledger
                      .sql()
                      .update("insert into outbox (topic, body) values (?, ?)", topic, body));
      return;
    }
    String id = messageId(transfer);
    String properties = PropertyCodec.with("", PropertyCodec.ID, id);
    for (Map.Entry<String, String> header : headers.entrySet()) {
      properties = PropertyCodec.with(properties, header.getKey(), header.getValue());
    }
    long nonce = ThreadLocalRandom.current().nextLong();
    ledger
        .sql()
        .update(
            "insert into escrow_outbox (nonce, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body) values (?, ?, ?, ?, ?, ?, ?, ?)",
            nonce,
            id,
            topic,
            nonce,
            System.currentTimeMillis(),
            (long) body.length,
            properties.getBytes(UTF_8),
            body);
  }

  /** Ascends like the ids that the libraries generate. */
  private static String messageId(BankTransfer transfer) {
    return "0123456789ABCDEF" + MESSAGE_IDS.toHexDigits(transfer.id());
  }

  private String outbox() {
    return escrowOutbox ? "escrow_outbox" : "outbox";
  }

  List<Row> firstRows(int limit) {
    return ledger
        .sql()
        .query(
            "select id, body from " + outbox() + " order by id limit ?",
            (row, _) -> new Row(row.getLong(1), row.getBytes(2)),
            limit);
  }

  void delete(List<Row> rows) {
    // MySQL would scan a small table, and then wait for the rows of open transactions.
    String delete =
        postgres
            ? "delete from " + outbox()
            : "delete " + outbox() + " from " + outbox() + " force index (primary)";
    ledger
        .sql()
        .update(
            rows.stream()
                .map(row -> String.valueOf(row.id()))
                .collect(Collectors.joining(",", delete + " where id in (", ")")));
  }

  /**
   * Credits transfers in one transaction with their inbox rows. The order is that of the accounts,
   * so that concurrent batches cannot deadlock.
   */
  void credit(List<Delivery> received) {
    List<Delivery> sorted =
        received.stream().sorted(Comparator.comparingInt(it -> it.transfer().to())).toList();
    String insert =
        (escrowInbox
                ? "insert into escrow_inbox (consumer_group, message_key, processed_at_ms, content_hash) values "
                : "insert into inbox values ")
            + String.join(
                ",", Collections.nCopies(sorted.size(), escrowInbox ? "(?, ?, ?, ?)" : "(?)"));
    ledger.inTransaction(() -> {
      // A run has no crashes, so a duplicate fails the benchmark instead of being skipped.
      ledger
          .entities()
          .ifPresentOrElse(
              entities -> sorted.forEach(it -> entities.addToInbox(it.transfer())),
              () -> ledger.sql().update(insert, inboxValues(sorted)));
      sorted.forEach(it -> ledger.credit(it.transfer()));
    });
  }

  private Object[] inboxValues(List<Delivery> received) {
    List<Object> values = new ArrayList<>();
    for (Delivery it : received) {
      if (escrowInbox) {
        Collections.addAll(
            values,
            topic + "-credit",
            messageId(it.transfer()),
            System.currentTimeMillis(),
            hashOf(it.body()));
      } else {
        values.add(it.transfer().id());
      }
    }
    return values.toArray();
  }

  private static String hashOf(byte[] body) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(body));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("the Java platform lacks SHA-256", e);
    }
  }
}
