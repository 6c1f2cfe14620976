package io.escrowmq.spi.storage;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds visible messages by key or unique id. Thread-safe. Reads may block for I/O. */
public interface MessageIndex {

  /**
   * Messages that match the query, newest store time first, copied to the heap.
   *
   * <p>Cost: a page, plus the bodies, and a lookup in each partition of the index. An engine may
   * also examine the messages that have the value but are trimmed or outside the time range.
   */
  Answer find(Query query);

  /**
   * Returns those of the topics in which {@link #find} may have a result for the value. An engine
   * whose lookups are expensive should override this method, so that a search of all topics shares
   * their work.
   *
   * <p>Cost: at most a lookup for each topic in each partition of the index, without bodies.
   */
  default Set<String> candidateTopics(Set<String> topics, Field field, String value) {
    return topics;
  }

  /** Which property of the message is looked up. */
  enum Field {
    /** One of the space-separated words of the KEYS property. */
    KEY,
    /** The UNIQ_KEY property, given by the client or the server. */
    UNIQUE_ID
  }

  /**
   * An index query.
   *
   * @param fromMs the first store time, inclusive
   * @param toMs the last store time, inclusive
   * @param limit the maximum number of messages, 1 to 1024
   * @param continuation the continuation of the previous result; empty for the first page
   */
  record Query(
      String topic,
      Field field,
      String value,
      long fromMs,
      long toMs,
      int limit,
      Optional<Bytes> continuation) {

    /** Returns the query for another page. */
    public Query page(int pageLimit, Optional<Bytes> from) {
      return new Query(topic, field, value, fromMs, toMs, pageLimit, from);
    }

    /** Whether the continuation belongs to {@link ArchiveTier#find}. */
    public boolean continuesInArchive() {
      return continuation.filter(it -> it.startsWith(ArchiveTier.SEARCH_START)).isPresent();
    }

    /** Whether a message matches the topic and the value. The time range is not checked. */
    public boolean matches(Message message) {
      return message.topic().equals(topic)
          && switch (field) {
            case KEY -> message.keys().contains(value);
            case UNIQUE_ID -> message.uniqueKey().filter(value::equals).isPresent();
          };
    }
  }

  /**
   * A page of results.
   *
   * @param continuation present if there are more results; pass it to the next query
   */
  record Answer(List<Message> messages, Optional<Bytes> continuation) {

    public Answer {
      messages = List.copyOf(messages);
    }
  }
}
