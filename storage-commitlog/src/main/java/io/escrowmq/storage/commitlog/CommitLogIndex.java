package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.batch.RecordBatch;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import io.escrowmq.storage.commitlog.log.MessageSeriesDetector;
import io.escrowmq.storage.commitlog.log.RecordReader;
import io.escrowmq.storage.commitlog.views.KeyIndex;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Looks up messages by key. The index stores only hashes of keys, so each message found is read and
 * compared with the query. Thread-safe.
 */
record CommitLogIndex(KeyIndex keys, MessageLog log, RecordReader records) implements MessageIndex {

  @Override
  public Answer find(Query query) {
    long hash = IndexKeys.hash(query.topic(), query.field(), query.value());
    NavigableMap<KeyIndex.SearchPosition, Message> found = search(query, hash, List::of);
    OptionalLong series = seriesHash(query.topic(), query.field(), query.value());
    series.ifPresent(it -> found.putAll(search(query, it, first -> inSeries(query, first))));
    List<Message> page = found.values().stream().limit(query.limit()).toList();
    Optional<Bytes> continuation =
        found.size() > page.size()
            ? Optional.of(KeyIndex.SearchPosition.of(page.getLast()).cursor(hash))
            : Optional.empty();
    return new Answer(page, continuation);
  }

  @Override
  public Set<String> candidateTopics(Set<String> topics, Field field, String value) {
    Set<Long> present =
        keys.present(
            topics.stream().flatMap(it -> hashesOf(it, field, value)).collect(Collectors.toSet()),
            IndexKeys.partition(field, value));
    return topics.stream()
        .filter(it -> hashesOf(it, field, value).anyMatch(present::contains))
        .collect(Collectors.toSet());
  }

  private static Stream<Long> hashesOf(String topic, Field field, String value) {
    return Stream.concat(
        Stream.of(IndexKeys.hash(topic, field, value)),
        seriesHash(topic, field, value).stream().boxed());
  }

  private static OptionalLong seriesHash(String topic, Field field, String value) {
    return field == Field.UNIQUE_ID
        ? MessageSeriesDetector.hash(topic, value)
        : OptionalLong.empty();
  }

  /**
   * Collects matches until there is at least one more than the page limit, or none is left.
   *
   * @param candidates maps the log position in an index row to the log positions of the messages
   *     that share the row
   */
  private NavigableMap<KeyIndex.SearchPosition, Message> search(
      Query query, long hash, LongFunction<List<Long>> candidates) {
    NavigableMap<KeyIndex.SearchPosition, Message> found = new TreeMap<>();
    Optional<KeyIndex.SearchPosition> after = query.continuation().map(KeyIndex.SearchPosition::of);
    keys.find(
        hash,
        query.fromMs(),
        query.toMs(),
        after,
        row -> {
          Optional<RecordBatch> batch = records.batchAt(row);
          List<Message> messages =
              batch.isPresent()
                  ? inBatch(query, batch.get())
                  : candidates.apply(row).stream().flatMap(it -> log.at(it).stream()).toList();
          for (Message message : messages) {
            if (query.matches(message)) {
              found.put(KeyIndex.SearchPosition.of(message), message);
            }
          }
          after.ifPresent(last -> found.headMap(last, true).clear());
          return found.size() <= query.limit();
        });
    return found;
  }

  /**
   * Returns the untrimmed messages of a record batch; none if the batch's topic differs from the
   * query's.
   */
  private List<Message> inBatch(Query query, RecordBatch batch) {
    Message envelope = batch.envelope();
    if (!envelope.topic().equals(query.topic())) {
      return List.of();
    }
    long trimmed = log.bounds(envelope.queueId()).min() - envelope.queueOffset();
    int first = Math.clamp(trimmed, 0, batch.count());
    boolean stored = log.at(envelope.position() + batch.count() - 1).isPresent();
    return stored ? batch.unpack(first, batch.count(), Long.MAX_VALUE) : List.of();
  }

  /**
   * Returns the positions of the matching messages in a series: consecutive appends with the same
   * id prefix, which share one index row (see {@link MessageSeriesDetector}). Scans the log instead
   * of the queues, because the first messages of the series may already be trimmed from their
   * queues.
   */
  private List<Long> inSeries(Query query, long first) {
    List<Long> positions = new ArrayList<>();
    Optional<Message> firstOfSeries = Optional.empty();
    long position = first;
    for (int i = 0; i < MessageSeriesDetector.MAX_MESSAGES; i++) {
      OptionalLong next = records.positionAfterAppend(position);
      // A damaged record yields no message, and the scan continues with the following records.
      Optional<Message> one = next.isPresent() ? appended(position) : Optional.empty();
      firstOfSeries = firstOfSeries.isPresent() ? firstOfSeries : one;
      if (next.isEmpty()
          || (one.isPresent() && !belongs(one.get(), firstOfSeries.orElseThrow(), query))) {
        break;
      }
      one.filter(query::matches).ifPresent(it -> positions.add(it.position()));
      position = next.getAsLong();
    }
    return positions;
  }

  private static boolean belongs(Message message, Message firstOfSeries, Query query) {
    return message.storeTimeMs() == firstOfSeries.storeTimeMs()
        && MessageSeriesDetector.haveSamePrefix(query.value(), message.uniqueKey().orElse(""));
  }

  private Optional<Message> appended(long position) {
    return records.at(position).orElse(null)
                instanceof RecordReader.MessageRecord.Appended(Message one)
            && one.position() == position
        ? Optional.of(one)
        : Optional.empty();
  }
}
