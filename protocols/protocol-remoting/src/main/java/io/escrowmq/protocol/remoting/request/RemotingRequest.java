package io.escrowmq.protocol.remoting.request;

import io.escrowmq.protocol.remoting.wire.JsonWriter;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.Subscription;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The requests that an official producer or consumer sends to a server (the "client core" of the
 * Apache RocketMQ 4.x and 5.x remoting protocol). Byte buffers in a request are views of its frame
 * and are valid only until the frame is released.
 */
public sealed interface RemotingRequest {

  /**
   * Request 105: looks up the route of a topic.
   *
   * @param topic the topic name
   * @param quotedKeys whether the response must be standard JSON, because the client is 4.9.4 or
   *     newer or has requested it
   */
  record Route(String topic, boolean quotedKeys) implements RemotingRequest {}

  /**
   * Request 34: a heartbeat with the client's groups and subscriptions.
   *
   * @param withoutSubscriptions whether this is the short form, in which the previously sent
   *     subscriptions remain valid
   */
  record HeartBeat(Heartbeat heartbeat, boolean withoutSubscriptions) implements RemotingRequest {}

  /** Request 35: the client leaves these groups. */
  record Unregister(String clientId, @Nullable String producerGroup, @Nullable String consumerGroup)
      implements RemotingRequest {}

  /** Request 46: checks whether the server would accept a subscription. */
  record CheckSubscription(String clientId, String group, Subscription subscription)
      implements RemotingRequest {}

  /**
   * Requests 10, 310, 320, 324, 325 and 30030: a single message, several messages in RocketMQ's
   * batch encoding or in record batches, or the reply to a request-reply message.
   *
   * @param queue the target queue, or negative to let the server choose
   * @param bornTimeMs the producer's clock, in milliseconds since the epoch
   * @param maxReconsumeTimes the consumer's own limit when it sends to a retry topic, or -1 if not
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
      Attempt attempt,
      int layoutVersion,
      boolean oneWay,
      ByteBuffer body)
      implements RemotingRequest {

    /** Whether a send is a retry, according to the header field {@code repeated}. */
    public enum Attempt {
      /**
       * The field is absent, as with official clients, so the request may or may not be a retry.
       */
      UNSPECIFIED,
      /** The first attempt of a producer that marks its retries. */
      FIRST,
      /** A retry; an earlier attempt may have arrived. */
      RETRY
    }

    /** The content of the body. */
    public enum Kind {
      /** One message. */
      SINGLE,
      /** Several messages, see {@link BatchBodyDecoder}. */
      BATCH,
      /** The payloads of record batches for one queue. */
      RECORD_BATCHES,
      /** The reply of a request-reply exchange. */
      REPLY
    }
  }

  /** Request 38: lists the members of a consumer group. */
  record ConsumerList(String group) implements RemotingRequest {}

  /** Request 41: locks queues for this client. */
  record LockQueues(QueueLocks locks) implements RemotingRequest {}

  /** Request 42: releases this client's queue locks. */
  record UnlockQueues(QueueLocks locks) implements RemotingRequest {}

  /**
   * Request 17: creates or updates a topic.
   *
   * @param permission a bit mask: 2 for write, 4 for read
   * @param attributes the changes: {@code +name} maps to the new value, {@code -name} to an empty
   *     string
   */
  record CreateTopic(
      String topic,
      int readQueues,
      int writeQueues,
      int permission,
      boolean ordered,
      Map<String, String> attributes)
      implements RemotingRequest {}

  /** A request whose fields are parsed by its handler. */
  sealed interface Unparsed extends RemotingRequest {}

  /** Requests 11 and 361: pulls messages from one queue, optionally with long polling. */
  record Pull(RequestFields fields) implements Unparsed {}

  /**
   * Requests 36, 37 and 370: send-back, transaction decision or recall of a previously sent
   * message.
   */
  record FollowUp(RequestFields fields) implements Unparsed {}

  /** A request for a consumer offset or a queue offset, or a message lookup by position or key. */
  record LookUp(RequestFields fields) implements Unparsed {}

  /** Any request of a POP consumer. */
  record Pop(RequestFields fields) implements Unparsed {}

  /** Any request about a multi-message transaction. */
  record MultiMessage(RequestFields fields, ByteBuffer body) implements Unparsed {}

  /** Any request of a stream application instance. */
  record Streaming(int code, ByteBuffer body) implements Unparsed {}

  /** Any request of a link from another site. */
  record Link(int code, String site, ByteBuffer body) implements Unparsed {}

  /** An application's query or cancellation of a saga. */
  record Saga(RequestFields fields) implements Unparsed {}

  /** A request of a listener that has a rate or a failing dependency. */
  record Permits(RequestFields fields) implements Unparsed {}

  /** A request of an outbox relay. The body is valid only until the handler returns. */
  record Outbox(RequestFields fields, ByteBuffer body) implements Unparsed {}

  /** A progress report of a reader that keeps the order by key. */
  record Progress(RequestFields fields, ByteBuffer body) implements RemotingRequest {}

  /** Any other request, which may be an admin request. */
  record Admin(RequestFields fields) implements Unparsed {}

  /** A queue as clients identify it. */
  record QueueRef(String topic, String brokerName, int queue) {
    /**
     * Returns the queue as a JSON object. RocketMQ's bodies use this object both as a value and as
     * a map key.
     */
    public Map<Object, Object> json() {
      return JsonWriter.object("brokerName", brokerName, "queueId", queue, "topic", topic);
    }
  }

  /** The body of requests 41 and 42. */
  record QueueLocks(String group, String clientId, List<QueueRef> queues) {}
}
