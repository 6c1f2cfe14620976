package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.StreamLimits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the output messages of a batch. The current event's messages are kept separate until the
 * event succeeds. Not thread-safe.
 */
final class OutputBuffer {
  /**
   * The maximum size of a result's tag, keys and user properties. It is below the limit for a
   * message's properties, to leave room for the ordering key and the properties that the broker
   * adds.
   */
  private static final int MAX_PROPERTY_BYTES = 30_000;

  /**
   * The space in a commit that is reserved for the properties that the broker adds to the dead
   * letter of a failed result.
   */
  private static final int RESULT_LETTER_OVERHEAD_BYTES = 8 << 10;

  private final int maxBodyBytes;
  private final List<Entry> kept = new ArrayList<>();
  private final Map<OutputRow, Entry> outputRow = new HashMap<>();
  private final List<Entry> currentEventEntries = new ArrayList<>();
  private final List<Commit.Letter> deadLetters = new ArrayList<>();
  private final List<FailedResult> currentEventFailures = new ArrayList<>();
  private final List<CommitBatch.Failure> unreportedFailures = new ArrayList<>();
  private long bytes;
  private long eventBytes;

  /**
   * A result that failed in a downstream step without failing the event that produced it. {@code
   * letter} is its dead letter, or null if the poison policy is {@code SKIP}.
   */
  record FailedResult(CommitBatch.Failure failure, Commit.@Nullable Letter letter) {
    private int sizeBytes() {
      return letter == null ? 0 : letter.body().length + RESULT_LETTER_OVERHEAD_BYTES;
    }
  }

  /**
   * The buffer's state during the processing of an event, to which {@link #rollBackTo} can return.
   */
  record Savepoint(int entries, int failures, long bytes) {}

  /** Identifies a table row in an output topic. */
  record OutputRow(String topic, StateStore table, StateKey stateKey, Object window) {}

  /**
   * A buffered output: either a complete message, or the newest value of a table row, whose message
   * is built when the batch ends.
   */
  static final class Entry {
    private final Commit.@Nullable Output whole;
    private final @Nullable OutputRow row;
    private long timeMs;
    private byte[] body;

    /**
     * The batch's record of changes to the row's key, or null if there is none. The record refers
     * to the row's buffered entry, which saves a map lookup.
     */
    private StateChanges.@Nullable ChangedKey key;

    private Entry(
        Commit.@Nullable Output whole, @Nullable OutputRow row, long timeMs, byte[] body) {
      this.whole = whole;
      this.row = row;
      this.timeMs = timeMs;
      this.body = body;
    }

    /**
     * Loads this entry's body and window into the CPU cache; see {@link KeyState#prefetchChanges}.
     * The result has no meaning. The type check is there only because it is the cheapest read of
     * the window object.
     */
    int prefetch() {
      return body.length + (row != null && row.window() instanceof String ? 1 : 0);
    }

    /** Returns the estimated size of the message, including its ordering key. */
    private int sizeBytes() {
      return StreamLimits.MESSAGE_BYTES
          + body.length
          + (whole != null
              ? whole.key().length() + StreamLimits.propertyBytes(whole.properties())
              : requireNonNull(row).stateKey().bytes().length + 64);
    }

    private Commit.Output output(Map<Object, String> printed) {
      if (row == null) {
        return requireNonNull(whole);
      }
      String key = row.stateKey().text() + printed.computeIfAbsent(row.window(), Object::toString);
      return new Commit.Output(row.topic(), false, row.stateKey().queue(), key, timeMs, body);
    }
  }

  /** Creates the buffer for a broker with the given limits. */
  OutputBuffer(Open.Answer limits) {
    this.maxBodyBytes = limits.mostBodyBytes();
  }

  void add(Commit.Output output) {
    if (output.key().length() > StateKey.MAX_BYTES) {
      throw new IllegalArgumentException(
          "an ordering key has more than " + StateKey.MAX_BYTES + " characters");
    }
    int propertyBytes = StreamLimits.propertyBytes(output.properties());
    if (propertyBytes > MAX_PROPERTY_BYTES) {
      throw new IllegalArgumentException(
          "the tag, keys and properties of a result have %s bytes, and the limit is %s"
              .formatted(propertyBytes, MAX_PROPERTY_BYTES));
    }
    add(new Entry(output, null, output.timeMs(), output.body()));
  }

  void addLatest(OutputRow row, StateChanges.@Nullable ChangedKey key, long timeMs, byte[] body) {
    Entry entry = new Entry(null, row, timeMs, body);
    entry.key = key;
    add(entry);
  }

  private void checkSize(byte[] body) {
    if (body.length > maxBodyBytes) {
      throw new IllegalArgumentException(
          "a message would have %s bytes, and the broker accepts at most %s"
              .formatted(body.length, maxBodyBytes));
    }
  }

  private void add(Entry entry) {
    checkSize(entry.body);
    currentEventEntries.add(entry);
    eventBytes += entry.sizeBytes();
  }

  /**
   * Adds a dead letter. {@code sizeBytes} is the size of the message that the broker builds from
   * the dead letter.
   */
  void add(Commit.Letter letter, int sizeBytes) {
    deadLetters.add(letter);
    bytes += sizeBytes;
  }

  void add(FailedResult result) {
    if (result.letter() != null) {
      checkSize(result.letter().body());
    }
    currentEventFailures.add(result);
    eventBytes += result.sizeBytes();
  }

  /**
   * Removes and returns the failures that {@code isolateFailures} has caught. Each is the failure
   * of one result of an event that otherwise succeeded.
   */
  List<CommitBatch.Failure> drainFailures() {
    if (unreportedFailures.isEmpty()) {
      return List.of();
    }
    List<CommitBatch.Failure> failures = List.copyOf(unreportedFailures);
    unreportedFailures.clear();
    return failures;
  }

  Savepoint savepoint() {
    return new Savepoint(currentEventEntries.size(), currentEventFailures.size(), eventBytes);
  }

  void rollBackTo(Savepoint savepoint) {
    currentEventEntries.subList(savepoint.entries(), currentEventEntries.size()).clear();
    currentEventFailures.subList(savepoint.failures(), currentEventFailures.size()).clear();
    eventBytes = savepoint.bytes();
  }

  int count() {
    return kept.size() + deadLetters.size();
  }

  /**
   * Returns the number of buffered messages other than table rows. Unlike a table row, such a
   * message cannot be replaced by a later update in the same batch.
   */
  int unmerged() {
    return count() - outputRow.size();
  }

  long bytes() {
    return bytes;
  }

  int eventCount() {
    return currentEventEntries.size() + currentEventFailures.size();
  }

  long eventBytes() {
    return eventBytes;
  }

  void keepEvent() {
    for (int i = 0; i < currentEventEntries.size(); i++) {
      Entry entry = currentEventEntries.get(i);
      Entry earlier = entry.row == null ? null : earlier(entry.row, entry);
      if (earlier == null) {
        kept.add(entry);
        bytes += entry.sizeBytes();
      } else {
        bytes += entry.body.length - earlier.body.length;
        earlier.body = entry.body;
        earlier.timeMs = entry.timeMs;
      }
    }
    for (int i = 0; i < currentEventFailures.size(); i++) {
      FailedResult result = currentEventFailures.get(i);
      unreportedFailures.add(result.failure());
      if (result.letter() != null) {
        add(result.letter(), result.sizeBytes());
      }
    }
    undoEvent();
  }

  /**
   * Returns the entry that this batch has already buffered for the table row. If there is none,
   * registers the given entry and returns null.
   */
  private @Nullable Entry earlier(OutputRow row, Entry entry) {
    StateChanges.ChangedKey key = entry.key;
    if (key != null && key.sent != null && row.equals(key.sent.row)) {
      return key.sent;
    }
    Entry earlier = outputRow.putIfAbsent(row, entry);
    if (key != null) {
      key.sent = earlier == null ? entry : earlier;
    }
    return earlier;
  }

  void removeLast() {
    eventBytes -= currentEventEntries.remove(currentEventEntries.size() - 1).sizeBytes();
  }

  void undoEvent() {
    currentEventEntries.clear();
    currentEventFailures.clear();
    eventBytes = 0;
  }

  List<Commit.Output> messages() {
    // Cache the text of each window, because formatting times is slow and most rows have the same
    // window.
    Map<Object, String> printed = new HashMap<>();
    return kept.stream().map(it -> it.output(printed)).toList();
  }

  List<Commit.Letter> deadLetters() {
    return deadLetters;
  }
}
