package io.escrowmq.broker.forwarding;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Reads and encodes one shard's rows of forwarded messages. Thread-safe; reads block. */
final class ForwardRows {

  static final String TABLE = "forward";
  private static final int VERSION = 1;
  private static final int CHUNK_BYTES = 512 << 10;
  private static final int PAGE_BATCHES = 64;
  private static final int PAGE_CURSORS = 1_000;
  private static final String BATCH = "batch/";
  private static final String RECEIVED = "received/";
  private static final String SENT = "sent/";

  private final Tables tables;

  ForwardRows(Tables tables) {
    this.tables = tables;
  }

  /**
   * The last batch that a shard has sent to another shard, or received from it.
   *
   * @param total the number of messages up to and including that batch
   */
  record Cursor(Bytes key, long rowVersion, long sequence, long total) {

    /** The precondition keeps a write with an unknown outcome from taking effect twice. */
    List<Mutation> advanceTo(long newSequence, long newTotal) {
      ByteWriter value = new ByteWriter().int8(VERSION).int64(newSequence).int64(newTotal);
      return List.of(
          new Mutation.Require(TABLE, key, rowVersion),
          new Mutation.Put(TABLE, key, Bytes.wrap(value.toArray())));
    }
  }

  /**
   * Describes the messages that one write has stored for one shard.
   *
   * @param previous the sequence number of the preceding batch; 0 for the first batch
   * @param total the number of messages up to and including this batch
   */
  record BatchHeader(
      int target,
      long sequence,
      long previous,
      long total,
      long sentAtMs,
      int count,
      int sizeBytes) {

    static BatchHeader decode(int target, TableRow row) {
      ByteReader in = reader(row);
      return new BatchHeader(
          target, in.int64(), in.int64(), in.int64(), in.int64(), in.int32(), in.int32());
    }

    Bytes encode() {
      ByteWriter out = new ByteWriter().int8(VERSION).int64(sequence).int64(previous);
      return Bytes.wrap(out.int64(total).int64(sentAtMs).int32(count).int32(sizeBytes).toArray());
    }

    private List<Bytes> chunkKeys() {
      String prefix = "data/" + target + "/" + HexFormat.of().toHexDigits(sequence) + "/";
      return IntStream.range(0, Math.ceilDiv(sizeBytes, CHUNK_BYTES))
          .mapToObj(chunk -> Bytes.utf8(prefix + chunk))
          .toList();
    }

    Stream<Mutation> deletions() {
      return Stream.concat(Stream.of(batchKey(target, sequence)), chunkKeys().stream())
          .map(key -> new Mutation.Delete(TABLE, key));
    }
  }

  /** The sequence numbers of all cursors of a shard, by the other shard's number. */
  record Sequences(Map<Integer, Long> sent, Map<Integer, Long> received) {}

  /** Reads all cursors with one scan, because their keys are the last ones of the table. */
  Sequences sequences() {
    Sequences all = new Sequences(new TreeMap<>(), new TreeMap<>());
    TableScan.rows(tables, TABLE, Bytes.EMPTY, Optional.of(Bytes.utf8(RECEIVED)), PAGE_CURSORS)
        .forEach(row -> {
          String key = row.key().asUtf8();
          if (key.startsWith(SENT)) {
            all.sent().put(shardIn(key), reader(row).int64());
          } else if (key.startsWith(RECEIVED)) {
            all.received().put(shardIn(key), reader(row).int64());
          }
        });
    return all;
  }

  /** Returns the shards for which batches are kept. Costs one read for each, and one more. */
  List<Integer> targets() {
    List<Integer> targets = new ArrayList<>();
    Optional<Bytes> after = Optional.empty();
    while (true) {
      List<TableRow> next = tables.scan(TABLE, Bytes.utf8(BATCH), after, 1);
      if (next.isEmpty()) {
        return targets;
      }
      targets.add(shardIn(next.getFirst().key().asUtf8()));
      after = Optional.of(batchKey(targets.getLast(), Long.MAX_VALUE));
    }
  }

  private static int shardIn(String key) {
    return Integer.parseInt(key.split("/", -1)[1]);
  }

  Cursor sentTo(int target) {
    return cursor(Bytes.utf8(SENT + target));
  }

  Cursor receivedFrom(int source) {
    return cursor(Bytes.utf8(RECEIVED + source));
  }

  /** The last {@link EnqueueRecord} that retention has deleted. */
  Cursor expired() {
    return cursor(Bytes.utf8("expired"));
  }

  /** The last {@link EnqueueRecord} of shard 0 that was compared with the lost messages. */
  Cursor matched() {
    return cursor(Bytes.utf8("matched"));
  }

  private Cursor cursor(Bytes key) {
    return tables
        .get(TABLE, key)
        .map(row -> {
          ByteReader in = reader(row);
          return new Cursor(key, row.version(), in.int64(), in.int64());
        })
        .orElse(new Cursor(key, Mutation.Require.ABSENT, 0, 0));
  }

  /** Returns the rows of the batch that follows the cursor. All messages are for one shard. */
  static List<Mutation> append(
      Cursor sent, long sequence, long nowMs, List<ForwardedMessage> messages) {
    byte[] data = encodeMessages(messages);
    int count = messages.size();
    BatchHeader batch =
        new BatchHeader(
            messages.getFirst().shard(),
            sequence,
            sent.sequence,
            sent.total + count,
            nowMs,
            count,
            data.length);
    List<Mutation> rows = new ArrayList<>(sent.advanceTo(sequence, batch.total));
    int from = 0;
    for (Bytes key : batch.chunkKeys()) {
      int to = Math.min(data.length, from + CHUNK_BYTES);
      rows.add(new Mutation.Put(TABLE, key, Bytes.wrap(Arrays.copyOfRange(data, from, to))));
      from = to;
    }
    rows.add(new Mutation.Put(TABLE, batchKey(batch.target, sequence), batch.encode()));
    return rows;
  }

  /** Returns the first page of the batches after a sequence number. */
  List<BatchHeader> batches(int target, long after) {
    return tables
        .scan(
            TABLE,
            Bytes.utf8(batchPrefix(target)),
            Optional.of(batchKey(target, after)),
            PAGE_BATCHES)
        .stream()
        .map(row -> BatchHeader.decode(target, row))
        .toList();
  }

  /** Returns the messages of the batches, in order. */
  List<ForwardedMessage> messages(List<BatchHeader> batches) {
    List<Bytes> keys = batches.stream().flatMap(it -> it.chunkKeys().stream()).toList();
    Map<Bytes, TableRow> chunks = tables.getAll(TABLE, keys);
    ByteWriter data = new ByteWriter();
    for (Bytes key : keys) {
      TableRow chunk = chunks.get(key);
      if (chunk == null) {
        throw StorageException.retriable(
            "the row " + key.asUtf8() + " of the table " + TABLE + " is missing",
            "The read will be retried.");
      }
      data.raw(chunk.value().toArray());
    }
    return batches.isEmpty()
        ? List.of()
        : decodeMessages(batches.getFirst().target, data.toArray());
  }

  static byte[] encodeMessages(List<ForwardedMessage> messages) {
    ByteWriter out = new ByteWriter();
    for (ForwardedMessage one : messages) {
      byte[] bytes = new byte[one.message().size()];
      one.message().bytes().get(bytes);
      out.int64(one.deliverAtMs()).bytes32(bytes);
    }
    return out.toArray();
  }

  static List<ForwardedMessage> decodeMessages(int target, byte[] data) {
    ByteReader in = ByteReader.ofRow("forwarded messages", data);
    List<ForwardedMessage> messages = new ArrayList<>();
    while (in.hasMore()) {
      long deliverAtMs = in.int64();
      try {
        Message message = Message.wrap(ByteBuffer.wrap(in.bytes32()));
        messages.add(new ForwardedMessage(target, message, deliverAtMs));
      } catch (IllegalArgumentException e) {
        throw in.malformed(String.valueOf(e.getMessage()));
      }
    }
    return messages;
  }

  private static String batchPrefix(int target) {
    return BATCH + target + "/";
  }

  private static Bytes batchKey(int target, long sequence) {
    return Bytes.utf8(batchPrefix(target) + HexFormat.of().toHexDigits(sequence));
  }

  private static ByteReader reader(TableRow row) {
    return ByteReader.ofRow("forwarded messages", row.value().toArray(), VERSION);
  }
}
