package io.escrowmq.tx.moves;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.transactions.TransactionMoves.Move;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The rows that distinguish a moved transaction from a rolled-back one; the anchors of both are
 * discarded. The layout is drawn in {@code docs/internals/formats/native-transactions.md}. Reads
 * block. Thread-safe.
 */
public final class MovedTransactionRows {

  public static final String TABLE = "tx-moved";

  private static final int VERSION = 1;
  private static final byte BY_HANDLE = 'h';
  private static final byte BY_TIME = 't';

  private final Storage storage;

  public MovedTransactionRows(Storage storage) {
    this.storage = storage;
  }

  /** Returns the rows for the batch that discards the anchor. */
  public static List<Mutation> put(HoldId anchor, Move move, long nowMs) {
    ByteWriter value =
        new ByteWriter()
            .int8(VERSION)
            .int64(nowMs)
            .int32(move.toShard())
            .text16(move.producerGroup())
            .text16(move.key())
            .text16(move.clientId())
            .int64(move.firstCheckAtMs());
    ByteWriter timeKey =
        new ByteWriter().int8(BY_TIME).int64(nowMs).int64(anchor.high()).int64(anchor.low());
    return List.of(
        new Mutation.Put(TABLE, keyOf(anchor), Bytes.wrap(value.toArray())),
        new Mutation.Put(TABLE, Bytes.wrap(timeKey.toArray()), Bytes.EMPTY));
  }

  /** Returns the deletion of a row that a forgotten transaction with the same key may have left. */
  public static Mutation delete(HoldId anchor) {
    return new Mutation.Delete(TABLE, keyOf(anchor));
  }

  /** Returns the move of a transaction whose anchor is discarded; empty after a rollback. */
  public Optional<Move> find(HoldId anchor) {
    return storage
        .tables()
        .get(TABLE, keyOf(anchor))
        .map(row -> {
          ByteReader in = readerOf(row);
          long _ = in.int64();
          return new Move(
              anchor.toString(), in.int32(), in.text16(), in.text16(), in.text16(), in.int64());
        });
  }

  /**
   * Returns a batch's mutations that delete the oldest moves, up to the first whose anchor the
   * store remembers.
   */
  public List<Mutation> deleteForgotten(int maxMoves) {
    List<Mutation> batch = new ArrayList<>();
    for (TableRow byTime :
        storage
            .tables()
            .scan(TABLE, Bytes.wrap(new byte[] {BY_TIME}), Optional.empty(), maxMoves)) {
      ByteBuffer key = ByteBuffer.wrap(byTime.key().toArray()).position(1);
      long movedAtMs = key.getLong();
      HoldId anchor = new HoldId(key.getLong(), key.getLong());
      Optional<TableRow> byHandle =
          storage
              .tables()
              .get(TABLE, keyOf(anchor))
              .filter(row -> readerOf(row).int64() == movedAtMs);
      if (byHandle.isPresent()) {
        if (storage.escrow().status(anchor).state() == HoldStatus.State.DISCARDED) {
          break;
        }
        batch.add(new Mutation.Require(TABLE, keyOf(anchor), byHandle.get().version()));
        batch.add(delete(anchor));
      }
      batch.add(new Mutation.Delete(TABLE, byTime.key()));
    }
    return batch;
  }

  private static ByteReader readerOf(TableRow row) {
    ByteReader in = ByteReader.ofRow("a moved transaction", row.value().toArray());
    int _ = in.rowVersion(VERSION);
    return in;
  }

  private static Bytes keyOf(HoldId anchor) {
    return Bytes.wrap(
        new ByteWriter().int8(BY_HANDLE).int64(anchor.high()).int64(anchor.low()).toArray());
  }
}
