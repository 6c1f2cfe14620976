package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Detects a series: consecutive appends in a frame that go to one topic and whose ids differ only
 * in the last two characters, like the ids of a client batch. The first message is indexed by its
 * id, the second by the common id prefix, and the others are found by scanning the log from the
 * second. An index row per message would take a fifth of the server's time in {@code ./mq bench
 * streams --topology stateless}. One instance per frame; not thread-safe.
 */
public final class MessageSeriesDetector {

  /**
   * The maximum number of messages that one index row covers. Stored data depends on this value, so
   * never lower it.
   */
  public static final int MAX_MESSAGES = 256;

  /**
   * The minimum length of an id in a series. Shorter ids are chosen by applications and have too
   * few distinct prefixes.
   */
  private static final int MIN_ID_LENGTH = 32;

  private static final int COUNTING_CHARACTERS = 2;

  private String topic = "";
  private String id = "";
  private int nextRecordAt;
  private int followers;

  MessageSeriesDetector() {}

  /**
   * Returns the hash of the series that may contain a message with this id. The hash is persisted
   * and must never change.
   */
  public static OptionalLong hash(String topic, String id) {
    return id.length() < MIN_ID_LENGTH
        ? OptionalLong.empty()
        : OptionalLong.of(
            IndexKeys.hash(topic, Field.UNIQUE_ID, id.substring(0, prefixLength(id))));
  }

  /** Returns the number of leading characters that the id shares with all ids of its series. */
  static int prefixLength(String id) {
    return id.length() < MIN_ID_LENGTH ? id.length() : id.length() - COUNTING_CHARACTERS;
  }

  /** Returns whether messages with these ids can be in the same series. */
  public static boolean haveSamePrefix(String id, String other) {
    return id.length() >= MIN_ID_LENGTH
        && id.length() == other.length()
        && id.regionMatches(0, other, 0, id.length() - COUNTING_CHARACTERS);
  }

  /** Returns the index keys of the frame's next appended message. */
  IndexKeys keysOf(int recordAt, String messageTopic, Message message) {
    String properties = message.propertiesText();
    Optional<String> given = MessageProperties.find(properties, MessageProperties.UNIQUE_KEY);
    String messageId = given.orElse("");
    boolean follows =
        recordAt == nextRecordAt && haveSamePrefix(id, messageId) && topic.equals(messageTopic);
    topic = messageTopic;
    id = messageId;
    nextRecordAt =
        recordAt + FrameLayout.recordAligned(RecordType.APPEND.fixedBytes() + message.size());
    if (!follows) {
      followers = 0;
      return IndexKeys.of(topic, properties, id, IndexKeys.ofId(topic, given));
    }
    boolean hasRow = followers++ % MAX_MESSAGES == 0;
    return IndexKeys.of(topic, properties, id, hasRow ? hash(topic, id) : OptionalLong.empty());
  }
}
