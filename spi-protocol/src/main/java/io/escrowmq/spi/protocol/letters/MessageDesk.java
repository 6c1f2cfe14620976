package io.escrowmq.spi.protocol.letters;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.Message;
import java.util.List;
import java.util.Optional;

/**
 * The admin service for single messages: their consumption history, delayed messages and dead
 * letters. Blocking and thread-safe.
 */
public interface MessageDesk {

  /**
   * Returns the history of a visible message in each consumer group of its topic, in name order.
   *
   * @param message the message as read from the store, including its position
   */
  List<Course> courses(Message message);

  /**
   * Lists the messages that are held until their delivery time, earliest first.
   *
   * @param topic if absent, all topics except retry topics, whose messages are waiting for a retry
   * @param cursor the cursor of the previous page
   * @param limit the maximum number of messages, at least 1
   * @throws BrokerException with {@link ErrorCode#INVALID_PARAMETER} for a cursor that this method
   *     did not return
   */
  DelayedPage delayed(Optional<String> topic, Optional<String> cursor, int limit);

  /** Returns the delayed messages that a recall with this handle would discard. */
  default List<Message> recallable(String recallHandle) {
    throw new UnsupportedOperationException("this server does not look up recall handles");
  }

  /** Returns the delayed message with this {@link DelayedMessage#id}, if it is still waiting. */
  default Optional<HeldMessage> delayedMessage(String id) {
    throw new UnsupportedOperationException("this server does not look up delayed messages");
  }

  /**
   * Discards a delayed message, and writes an audit record.
   *
   * @param id the {@link DelayedMessage#id}
   * @param preview true to check the request without changing anything
   * @throws BrokerException with {@link ErrorCode#MESSAGE_NOT_FOUND} if no such message is waiting,
   *     or with {@link ErrorCode#ILLEGAL_OPERATION} for a retry or a committed transaction's
   *     message
   */
  default DelayedMessage cancelDelayed(String id, boolean preview) {
    throw new UnsupportedOperationException("this server does not cancel delayed messages");
  }

  /**
   * Makes a delayed message visible before its delivery time, and writes an audit record.
   *
   * @param id the {@link DelayedMessage#id}
   * @param preview true to check the request without changing anything
   * @throws BrokerException with {@link ErrorCode#MESSAGE_NOT_FOUND} if no such message is waiting,
   *     or with {@link ErrorCode#ILLEGAL_OPERATION} for a retry or a saga's message
   */
  default DelayedMessage deliverDelayed(String id, boolean preview) {
    throw new UnsupportedOperationException("this server does not deliver delayed messages early");
  }

  /** Dead letter administration. */
  DeadLetterDesk deadLetters();

  /** The state of a message in a group. */
  enum State {
    /** The group has finished with the message. */
    CONSUMED,
    /** The group has not reached the message yet. */
    WAITING,
    /** The message failed, and is being retried or is waiting for a retry. */
    RETRYING,
    /** The message is a dead letter of the group. */
    DEAD,
    /** The group's filter does not match the message. */
    NOT_SUBSCRIBED,
    /**
     * The group has passed the message, but its archived retries or dead letters were not searched.
     */
    UNKNOWN,
    /** A consumer has received the message, and has not finished its first attempt. */
    IN_FLIGHT,
    /** A newer message with the same key has replaced the message before its redelivery. */
    SUPERSEDED,
    /** An operator has moved the group past the message, or past its retry. */
    SKIPPED,
    /** The group's offset is past the message, without evidence that a consumer received it. */
    PASSED
  }

  /** An event in the history of a message in a group. */
  enum Event {
    GIVEN_BACK,
    /** The next attempt became due, or will become due. */
    DUE,
    DEAD,
    RESENT,
    /** An operator skipped the message. The detail names the operator and the reason. */
    SKIPPED,
    /**
     * An operator moved the dead letter. The detail names the topic, the operator and the reason.
     */
    MOVED,
    /** An operator purged the dead letter. The detail names the operator and the reason. */
    PURGED
  }

  /**
   * A past or scheduled event in a message's consumption history.
   *
   * @param atMs milliseconds since the epoch
   * @param attempt the number of failed attempts up to that time
   * @param detail a human-readable detail; may be empty
   * @param failure the exception of the attempt that has failed or has ended in a dead letter
   */
  record Step(Event event, long atMs, int attempt, String detail, ConsumerFailure failure) {

    /** Creates a step without an exception. */
    public Step(Event event, long atMs, int attempt, String detail) {
      this(event, atMs, attempt, detail, ConsumerFailure.UNKNOWN);
    }
  }

  /**
   * The history of a message in a group.
   *
   * @param attempts the number of failed attempts since the message was last resent
   * @param steps the known events, oldest first
   * @param handledBy the group of the dead-letter handler that has consumed the message's letter;
   *     empty if there is none. The state is then {@link State#DEAD}
   */
  record Course(
      String consumerGroup, State state, int attempts, List<Step> steps, String handledBy) {

    public Course {
      steps = List.copyOf(steps);
    }

    /** Creates the history of a message without a handled dead letter. */
    public Course(String consumerGroup, State state, int attempts, List<Step> steps) {
      this(consumerGroup, state, attempts, steps, "");
    }
  }

  /**
   * A message that is waiting for its delivery time.
   *
   * @param origins the topics of the message before it failed, as returned by {@link
   *     io.escrowmq.spi.protocol.messages.MessageOrigin#all}
   * @param uniqueKey empty if the message has none
   * @param heldAtMs when the message arrived, in milliseconds since the epoch
   * @param dueAtMs when the message becomes visible, in milliseconds since the epoch
   * @param id identifies the message on its broker while the message waits; empty if unknown
   */
  record DelayedMessage(
      String topic,
      List<String> origins,
      String uniqueKey,
      List<String> keys,
      long heldAtMs,
      long dueAtMs,
      String id) {

    public DelayedMessage {
      origins = List.copyOf(origins);
      keys = List.copyOf(keys);
    }

    /** Creates a delayed message without an id. */
    public DelayedMessage(
        String topic,
        List<String> origins,
        String uniqueKey,
        List<String> keys,
        long heldAtMs,
        long dueAtMs) {
      this(topic, origins, uniqueKey, keys, heldAtMs, dueAtMs, "");
    }

    /** Creates a delayed message that is not a retry. */
    public DelayedMessage(
        String topic, String uniqueKey, List<String> keys, long heldAtMs, long dueAtMs) {
      this(topic, List.of(), uniqueKey, keys, heldAtMs, dueAtMs);
    }
  }

  /**
   * A page of delayed messages.
   *
   * @param total the total number of delayed messages
   * @param scanned the number of messages scanned for this page
   * @param cursor the cursor for the next page; absent at the end
   */
  record DelayedPage(
      long total, long scanned, List<DelayedMessage> messages, Optional<String> cursor) {

    public DelayedPage {
      messages = List.copyOf(messages);
    }
  }
}
