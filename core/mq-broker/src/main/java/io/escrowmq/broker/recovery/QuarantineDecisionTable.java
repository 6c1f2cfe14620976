package io.escrowmq.broker.recovery;

import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The operators' decisions on quarantined messages, which shard 0 stores and all shards read. A
 * decision names a group, a message id and an outbox batch, so it covers the message's retries, but
 * not a message that the sender sends again. Thread-safe; blocks.
 */
public final class QuarantineDecisionTable {

  /** The table of the decisions, and of each shard's quarantined messages. */
  public static final String TABLE = "held-deliveries";

  private static final int FORMAT = 1;
  private static final String PREFIX = "decision@";

  /** An empty row that is written with every decision. */
  private static final Bytes REVISION = Bytes.utf8("decisions");

  private final Storage storage;
  private final PeerShards peers;

  /** The decision on one message. */
  public record StoredDecision(QuarantineDecision.Action action, long atMs) {}

  QuarantineDecisionTable(Storage storage, PeerShards peers) {
    this.storage = storage;
    this.peers = peers;
  }

  private Tables tables() {
    return peers.self() == 0 ? storage.tables() : peers.tables(0);
  }

  /** Returns a number that changes with every decision. */
  public long revision() {
    return tables().get(TABLE, REVISION).map(TableRow::version).orElse(0L);
  }

  /** Returns a lookup of the decisions on these messages. */
  public Function<QuarantinedMessage, Optional<StoredDecision>> find(
      List<QuarantinedMessage> messages) {
    Map<Bytes, TableRow> rows =
        messages.isEmpty()
            ? Map.of()
            : tables()
                .getAll(
                    TABLE,
                    messages.stream().map(QuarantineDecisionTable::keyOf).distinct().toList());
    return held ->
        Optional.ofNullable(rows.isEmpty() ? null : rows.get(keyOf(held)))
            .map(QuarantineDecisionTable::decode);
  }

  static Bytes keyOf(QuarantinedMessage held) {
    return Bytes.utf8(PREFIX + RecoveryRows.digest(held.group(), held.messageId(), held.stamp()));
  }

  List<Mutation> rowsOf(List<Bytes> keys, QuarantineDecision.Action action, long nowMs) {
    if (peers.self() != 0) {
      throw new IllegalStateException("only shard 0 stores decisions on quarantined messages");
    }
    Bytes value =
        Bytes.wrap(new ByteWriter().int8(FORMAT).text(action.name()).number(nowMs).toArray());
    return Stream.<Mutation>concat(
            keys.stream().map(key -> new Mutation.Put(TABLE, key, value)),
            Stream.of(new Mutation.Put(TABLE, REVISION, Bytes.EMPTY)))
        .toList();
  }

  /** Deletes this shard's old decisions. The shards have applied them long ago. */
  void deleteBefore(long timeMs) {
    if (storage.tables().get(TABLE, REVISION).isEmpty()) {
      return;
    }
    Bytes prefix = Bytes.utf8(PREFIX);
    StoreWrites.deleteRows(
        storage,
        TABLE,
        TableScan.rows(storage.tables(), TABLE, prefix, Optional.empty(), ReportIndex.PAGE_SIZE)
            .filter(row -> decode(row).atMs() < timeMs));
    if (storage.tables().scan(TABLE, prefix, Optional.empty(), 1).isEmpty()) {
      StoreWrites.atomic(storage, new Mutation.Delete(TABLE, REVISION));
    }
  }

  private static StoredDecision decode(TableRow row) {
    ByteReader in =
        ByteReader.ofRow("a decision on a quarantined message", row.value().toArray(), FORMAT);
    return new StoredDecision(
        RecoveryRows.constant(in, QuarantineDecision.Action.class), in.number());
  }
}
