package io.escrowmq.protocol.remoting.request;

import io.escrowmq.protocol.remoting.wire.JsonWriter;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.Subscription;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Everything an official producer or consumer asks a server (the "client core" of the Apache
 * RocketMQ 4.x and 5.x remoting protocol). Byte buffers in a request are views of the frame it came
 * in and are valid only while the frame is.
 */
public sealed interface RemotingRequest {

  /**
   * Request 105: where a topic's queues are.
   *
   * @param topic topic name
   * @param quotedKeys whether the answer must be standard JSON: the client is 4.9.4 or newer, or
   *     asked for it
   */
  record Route(String topic, boolean quotedKeys) implements RemotingRequest {}

  /**
   * Request 34: the client is alive and this is what it does.
   *
   * @param withoutSubscriptions whether this is the short form: those that were sent earlier still
   *     hold
   */
  record HeartBeat(Heartbeat heartbeat, boolean withoutSubscriptions) implements RemotingRequest {}

  /** Request 35: the client leaves these groups. */
  record Unregister(String clientId, @Nullable String producerGroup, @Nullable String consumerGroup)
      implements RemotingRequest {}

  /** Request 46: would the server accept this subscription? */
  record CheckSubscription(String clientId, String group, Subscription subscription)
      implements RemotingRequest {}

  /**
   * Requests 10, 310, 320, 324, 325: a message, several messages in the inner batch encoding, or
   * the answer to a request-reply message.
   *
   * @param queue wanted queue, negative to let the server choose
   * @param bornTimeMs producer's clock, milliseconds since the epoch
   * @param maxReconsumeTimes the consumer's own limit when it sends to a retry topic, -1 if not
   *     given
   */
  record Send(
      Kind kind,
      String producerGroup,
      String topic,
      String defaultTopic,
      int defaultTopicQueues,
      int queue,
      int systemFlag,
      long bornTimeMs,
      int flag,
      String properties,
      int reconsumeTimes,
      int maxReconsumeTimes,
      Try which,
      ByteBuffer body)
      implements RemotingRequest {

    /** What the header field {@code repeated} says. */
    public enum Try {
      /** There is no such field, as with official clients. */
      UNTOLD,
      /** The sender will say so if it tries again. */
      FIRST,
      /** An earlier try may have arrived. */
      LATER
    }

    /** What the body is. */
    public enum Kind {
      /** One message. */
      SINGLE,
      /** Several messages, see {@link BatchBody}. */
      BATCH,
      /** The answer of a request-reply exchange. */
      REPLY
    }
  }

  /** Request 38: who is in this consumer group. */
  record ConsumerList(String group) implements RemotingRequest {}

  /** Request 41: this client wants these queues for itself. */
  record LockQueues(QueueLocks locks) implements RemotingRequest {}

  /** Request 42: this client gives these queues back. */
  record UnlockQueues(QueueLocks locks) implements RemotingRequest {}

  /**
   * Request 17: create or change a topic.
   *
   * @param permission bits 2 write, 4 read
   * @param attributes changes as {@code +name} to value or {@code -name} to an empty text
   */
  record CreateTopic(
      String topic,
      int readQueues,
      int writeQueues,
      int permission,
      boolean ordered,
      Map<String, String> attributes)
      implements RemotingRequest {}

  /** A request that is read by who answers it. */
  sealed interface Unread extends RemotingRequest {}

  /** Requests 11 and 361: messages of one queue, waiting for one if asked to. */
  record Pull(Fields fields) implements Unread {}

  /** Requests 36, 37 and 370: something about a message that was sent. */
  record Later(Fields fields) implements Unread {}

  /** Where a group or a queue is, or a message by its place or key. */
  record LookUp(Fields fields) implements Unread {}

  /** Whatever a consumer that pops asks. */
  record Popping(Fields fields) implements Unread {}

  /** Whatever is asked about transactions of several messages. */
  record Joint(Fields fields, ByteBuffer body) implements Unread {}

  /** Whatever an instance of a stream application asks. */
  record Streaming(int code, ByteBuffer body) implements Unread {}

  /** Whatever no client asks, but maybe a tool. */
  record Administer(Fields fields) implements Unread {}

  /** A queue as clients name it. */
  record QueueRef(String topic, String brokerName, int queue) {
    /** In bodies, where it may be the name of a member, too. */
    public Map<Object, Object> json() {
      return JsonWriter.object("brokerName", brokerName, "queueId", queue, "topic", topic);
    }
  }

  /** The body of requests 41 and 42. */
  record QueueLocks(String group, String clientId, List<QueueRef> queues) {}
}
