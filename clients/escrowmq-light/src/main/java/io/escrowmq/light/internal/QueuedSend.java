package io.escrowmq.light.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A message that the client has accepted for sending and whose outcome is not known yet. Holds the
 * fields that {@link SendAccumulator} and {@link RecordBatchEncoder} need. Accessed by one thread
 * at a time.
 */
public class QueuedSend {

  /**
   * The maximum size of a message's properties in a record batch. It is far below the servers'
   * limit, which also counts the properties that servers add.
   */
  private static final int MAX_PROPERTIES_BYTES = 16 << 10;

  private static final byte[] NO_PROPERTIES = {};

  final byte[] body;
  final byte[] properties;
  private final long bornMs;
  final @Nullable String orderingKey;

  /** Whether the message must be sent in a request of its own. */
  boolean single;

  boolean hasDeadline;
  long deadlineNanos;
  boolean failed;

  /** The state of the ordering key, or null if this send is not ordered relative to other sends. */
  SendAccumulator.@Nullable KeyState<?> keyState;

  /**
   * The whole message id if {@link #idIndex} is negative; otherwise the id prefix that all messages
   * of the record batch share.
   */
  private String id = "";

  private int idIndex = -1;

  /**
   * Creates a send that may join a record batch if the message is small enough.
   *
   * @param properties in the wire format; null for a message that cannot be in a record batch
   */
  public QueuedSend(
      byte[] body, @Nullable String properties, @Nullable String orderingKey, long bornMs) {
    this.body = body;
    this.properties =
        properties == null || properties.isEmpty() ? NO_PROPERTIES : properties.getBytes(UTF_8);
    this.orderingKey = orderingKey;
    this.bornMs = bornMs;
    this.single =
        properties == null
            || this.properties.length > MAX_PROPERTIES_BYTES
            || RecordBatchEncoder.maxEntryBytes(this) > RecordBatchEncoder.MAX_CONTENT_BYTES;
  }

  /** Returns the time at which the application sent the message. */
  public final long bornMs() {
    return bornMs;
  }

  /** Whether the message must be sent in a request of its own. */
  public final boolean isSingle() {
    return single;
  }

  /** Sets the deadline. Without one, the timeout starts when the send joins a request. */
  public final void setDeadline(long nanos) {
    hasDeadline = true;
    deadlineNanos = nanos;
  }

  /** Whether the application continues without waiting for the outcome. */
  public boolean isAsync() {
    return false;
  }

  /** Returns the message id, or an empty string before the first request is built. */
  public final String id() {
    return idOf(id, idIndex);
  }

  /** Returns the message ids by index. The function holds no reference to the sends. */
  public static IntFunction<String> idsOf(List<? extends QueuedSend> sends) {
    String[] stems = new String[sends.size()];
    int[] indexes = new int[stems.length];
    for (int i = 0; i < stems.length; i++) {
      QueuedSend send = sends.get(i);
      stems[i] = send.id;
      indexes[i] = send.idIndex;
    }
    return i -> idOf(stems[i], indexes[i]);
  }

  private static String idOf(String stem, int index) {
    return index < 0 ? stem : MessageIdGenerator.idOf(stem, index);
  }

  /** Sets the id of a message that has not been in a record batch. */
  public final void setId(String wholeId) {
    setId(wholeId, -1);
  }

  final void setId(String stem, int index) {
    id = stem;
    idIndex = index;
  }
}
