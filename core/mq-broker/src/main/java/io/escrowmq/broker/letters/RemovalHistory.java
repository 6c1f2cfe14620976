package io.escrowmq.broker.letters;

import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.protocol.letters.MessageDesk.Event;
import io.escrowmq.spi.protocol.letters.MessageDesk.Step;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Remembers a moved, purged or expired dead letter for as long as its original message can exist,
 * so that the message does not appear as consumed. The rows are grouped by topic and day; see
 * {@code docs/formats/broker-tables.md}. Stateless; blocks.
 */
final class RemovalHistory {
  private static final String TABLE = "dead-letter-history";
  private static final int VERSION = 1;
  private static final long DAY_MS = Duration.ofDays(1).toMillis();
  private static final int HASH_BYTES = 16;
  private static final int PAGE_SIZE = 1_000;

  /** The rows of the messages of one topic that became dead letters on one day. */
  private record TopicDay(String topic, long day) {
    static TopicDay of(TableRow row) {
      String[] parts = row.key().asUtf8().split("@", -1);
      return new TopicDay(parts[0], Long.parseLong(parts[1]));
    }

    String prefix() {
      return topic + "@" + day + "@";
    }

    Bytes key(String group, Message message) {
      byte[] hash = HashFunctions.sha256(group + "@" + message.uniqueKey().orElse(""));
      return Bytes.utf8(prefix() + HexFormat.of().formatHex(hash, 0, HASH_BYTES));
    }
  }

  /**
   * The value of a row.
   *
   * @param group empty if the row does not name it
   * @param queue the original's queue, or -1 if the row does not name it
   * @param replayed whether a later reset has moved the group before the original
   */
  record Removal(Step step, String group, int queue, long offset, boolean replayed) {}

  private RemovalHistory() {}

  /**
   * Returns the row for a dead letter, if its original message can be traced.
   *
   * @param target the topic to which the dead letter is moved; empty for a purge
   */
  static Optional<Mutation> put(TopicManager topics, Message deadLetter, String target) {
    return put(topics, deadLetter, target, false);
  }

  private static Optional<Mutation> put(
      TopicManager topics, Message deadLetter, String target, boolean expired) {
    String group = TopicNames.groupOf(deadLetter.topic());
    ByteWriter value =
        new ByteWriter()
            .int8(VERSION)
            .int64(deadLetter.storeTimeMs())
            .number(deadLetter.reconsumeTimes())
            .text(target)
            .bool(expired)
            .text(group);
    OriginalReference.in(deadLetter)
        .filter(it -> !MessageOrigin.isRetryOrDeadLetter(it.queue().topic()))
        .ifPresent(it -> value.number(it.queue().queue()).number(it.offset()));
    return keyOf(topics, deadLetter)
        .map(key -> new Mutation.Put(TABLE, key, Bytes.wrap(value.toArray())));
  }

  static Optional<Mutation> putExpired(TopicManager topics, Message deadLetter) {
    return put(topics, deadLetter, "", true);
  }

  /** Deletes the row of a dead letter that is resent between the plan and the end of its expiry. */
  static Optional<Mutation> delete(TopicManager topics, Message deadLetter) {
    return keyOf(topics, deadLetter).map(key -> new Mutation.Delete(TABLE, key));
  }

  /** Returns the changed rows of the messages that a reset to these offsets delivers again. */
  static List<Mutation> markReplayed(Tables tables, String group, Map<QueueId, Long> targets) {
    return targets.keySet().stream()
        .map(QueueId::topic)
        .distinct()
        .sorted()
        .flatMap(topic ->
            TableScan.rows(tables, TABLE, Bytes.utf8(topic + "@"), Optional.empty(), PAGE_SIZE))
        .filter(row -> {
          Removal it = decode(row);
          return it.group().equals(group)
              && it.queue() >= 0
              && !it.replayed()
              && it.offset()
                  >= targets.getOrDefault(
                      new QueueId(TopicDay.of(row).topic(), it.queue()), Long.MAX_VALUE);
        })
        .<Mutation>map(row ->
            new Mutation.Put(
                TABLE,
                row.key(),
                Bytes.wrap(new ByteWriter().raw(row.value().toArray()).bool(true).toArray())))
        .toList();
  }

  /** Deletes a group's rows. Scans the table. */
  static void deleteGroup(Storage storage, String group) {
    StoreWrites.deleteRows(
        storage,
        TABLE,
        TableScan.rows(storage.tables(), TABLE, Bytes.EMPTY, Optional.empty(), PAGE_SIZE)
            .filter(row -> decode(row).group().equals(group)));
  }

  private static Optional<Bytes> keyOf(TopicManager topics, Message deadLetter) {
    String group = TopicNames.groupOf(deadLetter.topic());
    return MessageOrigin.of(deadLetter)
        .filter(topic -> topics.find(topic) != null && deadLetter.uniqueKey().isPresent())
        .map(
            topic -> new TopicDay(topic, deadLetter.storeTimeMs() / DAY_MS).key(group, deadLetter));
  }

  /** Returns the removal of the message's newest removed dead letter. */
  static Optional<Removal> find(Tables tables, String group, Message message) {
    String topic = MessageOrigin.of(message).orElse(message.topic());
    return find(tables, group, message, days(tables, topic + "@"));
  }

  /** Returns a test of whether a message's dead letter was removed. For one read by one thread. */
  static Predicate<Message> removedFrom(Tables tables, String group) {
    Map<String, List<TopicDay>> byTopic = new HashMap<>();
    return message -> {
      List<TopicDay> days =
          byTopic.computeIfAbsent(
              MessageOrigin.of(message).orElse(message.topic()),
              topic -> days(tables, topic + "@").toList());
      return find(
              tables,
              group,
              message,
              days.stream().filter(it -> it.day() >= message.storeTimeMs() / DAY_MS))
          .isPresent();
    };
  }

  private static Optional<Removal> find(
      Tables tables, String group, Message message, Stream<TopicDay> days) {
    return days.flatMap(day -> tables.get(TABLE, day.key(group, message)).stream())
        .map(RemovalHistory::decode)
        .filter(it -> it.step().atMs() >= message.storeTimeMs())
        .max(Comparator.comparingLong(it -> it.step().atMs()));
  }

  private static Removal decode(TableRow row) {
    ByteReader in = ByteReader.ofRow("a removed dead letter", row.value().toArray());
    int _ = in.rowVersion(VERSION);
    long atMs = in.int64();
    int attempts = (int) in.number();
    String target = in.text();
    String removal = target.isEmpty() ? "was later purged" : "was later moved to " + target;
    boolean expired = in.hasMore() && in.bool();
    return new Removal(
        new Step(
            Event.DEAD, atMs, attempts, "the dead letter " + (expired ? "has expired" : removal)),
        in.hasMore() ? in.text() : "",
        in.hasMore() ? (int) in.number() : -1,
        in.hasMore() ? in.number() : -1,
        in.hasMore() && in.bool());
  }

  /** Deletes the rows of the days from which their topic has no message left. */
  static void deleteObsolete(Storage storage, TopicManager topics) {
    for (TopicDay day : days(storage.tables(), "").toList()) {
      if (topics.allQueues(day.topic()).stream()
          .allMatch(it -> oldestStoreMs(storage, it) / DAY_MS > day.day())) {
        StoreWrites.deleteRows(
            storage,
            TABLE,
            TableScan.rows(
                storage.tables(), TABLE, Bytes.utf8(day.prefix()), Optional.empty(), PAGE_SIZE));
      }
    }
  }

  private static long oldestStoreMs(Storage storage, QueueId queue) {
    long min = storage.log().bounds(queue).min();
    return storage
        .archive()
        .estimatedStoreMs(queue, min)
        .orElseGet(() ->
            MessageLookups.firstFrom(storage.log(), queue, min, Message::storeTimeMs)
                .orElse(Long.MAX_VALUE));
  }

  /** Reads one row of each day. The tilde sorts after every hash. */
  private static Stream<TopicDay> days(Tables tables, String prefix) {
    return Stream.iterate(
            tables.scan(TABLE, Bytes.utf8(prefix), Optional.empty(), 1),
            rows -> !rows.isEmpty(),
            rows ->
                tables.scan(
                    TABLE,
                    Bytes.utf8(prefix),
                    Optional.of(Bytes.utf8(TopicDay.of(rows.getFirst()).prefix() + "~")),
                    1))
        .map(rows -> TopicDay.of(rows.getFirst()));
  }
}
