package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.StreamLimits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the output messages of a batch. The current event's messages are kept separate until the event succeeds. Not thread-safe.
 */
final class Outputs {
  private final int mostBodyBytes;
  private final List<Entry> kept = new ArrayList<>();
  private final Map<Latest, Entry> latest = new HashMap<>();
  private final List<Entry> ofEvent = new ArrayList<>();
  private final List<Commit.Letter> letters = new ArrayList<>();
  private long bytes;
  private long eventBytes;

  /**
   * Identifies a table row in an output topic.
   */
  record Latest(String topic, Store table, Key key, Object window) {}

  /**
   * Either a complete message, or the newest value of a table row.
   */
  static final class Entry {
    private final Commit.@Nullable Output whole;
    private final @Nullable Latest row;
    private long timeMs;
    private byte[] body;

    /**
     * The change record of the row's key, if the batch has changed that key.
     */
    private StateChanges.@Nullable Changed key;

    private Entry(Commit.@Nullable Output whole, @Nullable Latest row, long timeMs, byte[] body) {
      this.whole = whole;
      this.row = row;
      this.timeMs = timeMs;
      this.body = body;
    }

    /**
     * See {@link KeyState#lookAtChanges}. A type check is the cheapest way to touch the window.
     */
    int look() {
      return body.length + (row != null && row.window() instanceof String ? 1 : 0);
    }

    /**
     * Includes space for the ordering key.
     */
    private int sizeBytes() {
      return StreamLimits.MESSAGE_BYTES
          + body.length
          + (whole != null ? whole.key().length() : requireNonNull(row).key().bytes().length + 64);
    }

    private Commit.Output output(Map<Object, String> printed) {
      if (row == null) {
        return requireNonNull(whole);
      }
      String key = row.key().text() + printed.computeIfAbsent(row.window(), Object::toString);
      return new Commit.Output(row.topic(), false, row.key().queue(), key, timeMs, body);
    }
  }

  Outputs(int mostBodyBytes) {
    this.mostBodyBytes = mostBodyBytes;
  }

  void add(Commit.Output output) {
    if (output.key().length() > Key.MOST_BYTES) {
      throw new IllegalArgumentException(
          "an ordering key has more than " + Key.MOST_BYTES + " characters");
    }
    add(new Entry(output, null, output.timeMs(), output.body()));
  }

  void addLatest(Latest row, StateChanges.@Nullable Changed key, long timeMs, byte[] body) {
    Entry entry = new Entry(null, row, timeMs, body);
    entry.key = key;
    add(entry);
  }

  private void add(Entry entry) {
    if (entry.body.length > mostBodyBytes) {
      throw new IllegalArgumentException(
          "a message would have %s bytes, and the broker accepts at most %s"
              .formatted(entry.body.length, mostBodyBytes));
    }
    ofEvent.add(entry);
    eventBytes += entry.sizeBytes();
  }

  /**
   * {@code sizeBytes} is the size of the message that the broker builds from the dead letter.
   */
  void add(Commit.Letter letter, int sizeBytes) {
    letters.add(letter);
    bytes += sizeBytes;
  }

  int count() {
    return kept.size() + letters.size();
  }

  /**
   * Returns the number of messages that no later event can replace.
   */
  int unmerged() {
    return count() - latest.size();
  }

  long bytes() {
    return bytes;
  }

  int eventCount() {
    return ofEvent.size();
  }

  long eventBytes() {
    return eventBytes;
  }

  void keepEvent() {
    for (int i = 0; i < ofEvent.size(); i++) {
      Entry entry = ofEvent.get(i);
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
    undoEvent();
  }

  /**
   * Returns the row's existing entry. If there is none, registers the given entry and returns null.
   */
  private @Nullable Entry earlier(Latest row, Entry entry) {
    StateChanges.Changed key = entry.key;
    if (key != null && key.sent != null && row.equals(key.sent.row)) {
      return key.sent;
    }
    Entry earlier = latest.putIfAbsent(row, entry);
    if (key != null) {
      key.sent = earlier == null ? entry : earlier;
    }
    return earlier;
  }

  void undoEvent() {
    ofEvent.clear();
    eventBytes = 0;
  }

  List<Commit.Output> messages() {
    // Formatting times is slow, and most rows share their window.
    Map<Object, String> printed = new HashMap<>();
    return kept.stream().map(it -> it.output(printed)).toList();
  }

  List<Commit.Letter> letters() {
    return letters;
  }
}
