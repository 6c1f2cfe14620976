package io.escrowmq.broker.sagas;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.saga.coordinator.PayloadStore;
import io.escrowmq.saga.coordinator.SagaInstance;
import io.escrowmq.saga.coordinator.SagaRowCodec;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.ServerSecret;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads and encodes the rows of sagas ({@code docs/internals/formats/sagas.md}). Thread-safe;
 * blocks.
 */
final class SagaTables implements PayloadStore {
  static final QueueId EVENTS = new QueueId(SagaDesk.TOPIC, 0);
  static final String SAGAS = "saga";
  static final String PAYLOADS = "saga-payload";
  static final String TIMERS = "saga-timer";
  static final String LIST = "saga-list";

  private static final String ENGINE = "saga-engine";
  private static final Bytes PROGRESS = Bytes.utf8("progress");
  private static final int VERSION = 1;
  private static final int TIME_DIGITS = 16;

  private final Tables tables;

  SagaTables(Tables tables) {
    this.tables = tables;
  }

  /**
   * The engine's progress.
   *
   * @param offset the offset of the next event
   * @param counts the number of stored sagas, by status
   * @param timerMs the value of the {@link SagaClock}; 0 if the row was written without one
   */
  record Progress(long offset, Map<SagaStatus, Long> counts, long timerMs) {
    static final Progress NONE = new Progress(0, Map.of(), 0);

    boolean hasOpenSagas() {
      return counts.entrySet().stream().anyMatch(it -> it.getKey().isOpen() && it.getValue() > 0);
    }

    long count(SagaStatus status) {
      return counts.getOrDefault(status, 0L);
    }
  }

  /** A row of the timer table, or of the index of sagas by status: a time and a saga id. */
  record TimedEntry(long atMs, String id, Bytes key) {}

  /** Returns the store's secret, from which saga ids and tokens are derived. */
  String secret() {
    return findSecret().orElseThrow();
  }

  /** Returns the secret, which a shard lacks until it is first served. */
  Optional<String> findSecret() {
    return ServerSecret.derived(tables, "sagas").map(HexFormat.of()::formatHex);
  }

  Optional<SagaInstance> saga(String id) {
    return tables.get(SAGAS, Bytes.utf8(id)).map(row -> SagaRowCodec.read(row.value().toArray()));
  }

  static Mutation.Put put(SagaInstance saga) {
    return new Mutation.Put(SAGAS, Bytes.utf8(saga.id()), Bytes.wrap(SagaRowCodec.write(saga)));
  }

  @Override
  public Optional<String> find(String key) {
    return tables.get(PAYLOADS, Bytes.utf8(key)).map(row -> row.value().asUtf8());
  }

  Progress progress() {
    return tables.get(ENGINE, PROGRESS).map(SagaTables::progress).orElse(Progress.NONE);
  }

  private static Progress progress(TableRow row) {
    ByteReader in = ByteReader.ofRow("the progress of sagas", row.value().toArray(), VERSION);
    long offset = in.int64();
    Map<SagaStatus, Long> counts = new EnumMap<>(SagaStatus.class);
    for (int left = in.uint8(); left > 0; left--) {
      counts.put(SagaStatus.valueOf(in.modifiedUtf8()), in.int64());
    }
    return new Progress(offset, counts, in.hasMore() ? in.int64() : 0);
  }

  static Mutation.Put put(Progress progress) {
    ByteWriter out = new ByteWriter().int8(VERSION).int64(progress.offset());
    out.int8(progress.counts().size());
    progress.counts().forEach((status, count) -> out.modifiedUtf8(status.name()).int64(count));
    if (progress.timerMs() != 0) {
      out.int64(progress.timerMs());
    }
    return new Mutation.Put(ENGINE, PROGRESS, Bytes.wrap(out.toArray()));
  }

  /**
   * Returns a batch that changes nothing. Once its receipt arrives, no earlier write can still take
   * effect.
   */
  static WriteBatch barrier() {
    return WriteBatch.of(new Mutation.Delete(ENGINE, Bytes.utf8("nothing")));
  }

  static Bytes timerKey(long atMs, String id) {
    return Bytes.utf8(HexFormat.of().toHexDigits(atMs) + id);
  }

  /** Returns the timers from the given time on, in time order. */
  List<TimedEntry> timers(long fromMs, int limit) {
    return tables.scan(TIMERS, Bytes.EMPTY, Optional.of(timerKey(fromMs, "")), limit).stream()
        .map(row -> toTimedEntry(row, 0, false))
        .toList();
  }

  /**
   * Returns a saga's key in the index of sagas by status (the table {@code saga-list}). Open sagas
   * sort oldest first, and ended sagas newest first.
   */
  static Bytes listKey(SagaStatus status, long atMs, String id) {
    return Bytes.utf8(
        prefix(status)
            + HexFormat.of().toHexDigits(status.isOpen() ? atMs : Long.MAX_VALUE - atMs)
            + id);
  }

  static Bytes listKey(SagaInstance saga) {
    return listKey(saga.status(), saga.listedAtMs(), saga.id());
  }

  List<TimedEntry> listed(SagaStatus status, Optional<Bytes> after, int limit) {
    String prefix = prefix(status);
    return tables.scan(LIST, Bytes.utf8(prefix), after, limit).stream()
        .map(row -> toTimedEntry(row, prefix.length(), !status.isOpen()))
        .toList();
  }

  /** Returns the start time of the oldest open saga, or the largest time if no saga is open. */
  long oldestOpenMs() {
    return Arrays.stream(SagaStatus.values())
        .filter(SagaStatus::isOpen)
        .flatMap(status -> listed(status, Optional.empty(), 1).stream())
        .mapToLong(TimedEntry::atMs)
        .reduce(Long.MAX_VALUE, Math::min);
  }

  static String prefix(SagaStatus status) {
    return status.name() + "/";
  }

  private static TimedEntry toTimedEntry(TableRow row, int from, boolean countedDown) {
    String key = row.key().asUtf8();
    long time = HexFormat.fromHexDigitsToLong(key, from, from + TIME_DIGITS);
    return new TimedEntry(
        countedDown ? Long.MAX_VALUE - time : time, key.substring(from + TIME_DIGITS), row.key());
  }
}
