package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Appends that follow each other in a frame, go to one topic, and have ids that differ in their
 * last two characters only, as the ids of a batch do. The first one is indexed by its id, the
 * second one by the stem of the ids, and the others are found by reading on from there. A row for
 * each took a fifth of the server's time in {@code ./mq bench streams --topology stateless}. One
 * per frame; not thread-safe.
 */
public final class Series {

  /** Most messages that one row stands for. Stored: never lower it. */
  public static final int MOST = 256;

  /** Shorter ids are names that applications chose, with too few stems. */
  private static final int SHORTEST_ID = 32;

  private static final int COUNTING_CHARACTERS = 2;

  private String topic = "";
  private String id = "";
  private int nextRecordAt;
  private int followers;

  Series() {}

  /** The hash of the series that a message with this id may be in. Stored: never change. */
  public static OptionalLong hash(String topic, String id) {
    return id.length() < SHORTEST_ID
        ? OptionalLong.empty()
        : OptionalLong.of(
            IndexKeys.hash(
                topic, Field.UNIQUE_ID, id.substring(0, id.length() - COUNTING_CHARACTERS)));
  }

  /** Whether messages with these ids can be in one series. */
  public static boolean haveOneStem(String id, String other) {
    return id.length() >= SHORTEST_ID
        && id.length() == other.length()
        && id.regionMatches(0, other, 0, id.length() - COUNTING_CHARACTERS);
  }

  /** What the frame's next appended message is indexed by. */
  IndexKeys keysOf(int recordAt, String itsTopic, Message message) {
    String properties = message.propertiesText();
    Optional<String> given = MessageProperties.find(properties, MessageProperties.UNIQUE_KEY);
    String itsId = given.orElse("");
    boolean follows = recordAt == nextRecordAt && haveOneStem(id, itsId) && topic.equals(itsTopic);
    topic = itsTopic;
    id = itsId;
    nextRecordAt =
        recordAt + FrameLayout.recordAligned(RecordType.APPEND.fixedBytes() + message.size());
    if (!follows) {
      followers = 0;
      return IndexKeys.of(topic, properties, IndexKeys.ofId(topic, given));
    }
    boolean hasRow = followers++ % MOST == 0;
    return IndexKeys.of(topic, properties, hasRow ? hash(topic, id) : OptionalLong.empty());
  }
}
