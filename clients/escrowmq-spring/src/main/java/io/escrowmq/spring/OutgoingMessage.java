package io.escrowmq.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.springframework.core.ParameterizedTypeReference;

/**
 * A message builder: set the attributes, then send it once or several times. Not thread-safe.
 *
 * <pre>{@code
 * messages.to("orders").keys(order.number()).orderingKey(order.customer()).send(order);
 * }</pre>
 */
public interface OutgoingMessage {

  /**
   * Marks a record component, field or getter of a payload as a key by which operators find the
   * message. The effect is that of {@link #keys}, which takes precedence: the key orders nothing
   * and detects no duplicates.
   *
   * <pre>{@code
   * record Transfer(@OutgoingMessage.Key String id, String from, String to, long cents) {}
   * }</pre>
   *
   * <p>The key is the value's {@code toString()}. Each element of a collection or array is a key,
   * and {@code null} or an empty {@code Optional} is none. A value with spaces is found as a whole
   * and by each word. <b>Keys are never masked</b>, so do not mark a confidential member.
   */
  @Documented
  @Retention(RetentionPolicy.RUNTIME)
  @Target({ElementType.FIELD, ElementType.METHOD})
  @interface Key {}

  /** Returns the destination topic. */
  String topic();

  /** Sets the tag, by which listeners can filter. */
  OutgoingMessage tag(String name);

  /**
   * Sets the keys by which operators can find the message, for example an order number. A key must
   * not contain spaces. Replaces the keys that the payload declares with {@link Key}.
   */
  OutgoingMessage keys(String... names);

  /** Adds a key, also to those that the payload declares. */
  OutgoingMessage addKey(String name);

  /** Sets the ordering key. Messages with the same ordering key are received in send order. */
  OutgoingMessage orderingKey(String key);

  /**
   * Sets the priority, from 0, where a larger number is more urgent; see {@link
   * io.escrowmq.light.Outgoing#priority}. The send fails if the message also has an ordering key.
   */
  OutgoingMessage priority(int level);

  /**
   * Delays the delivery. The delay counts from the message's arrival at the broker, so this
   * machine's clock has no effect.
   */
  OutgoingMessage deliverAfter(Duration delay);

  /**
   * Sets the earliest delivery time.
   *
   * @throws IllegalArgumentException if the time was evidently computed in the wrong unit: it lies
   *     between 1970 and March 1973 (the epoch itself is allowed), or after the year 9999
   */
  OutgoingMessage deliverAt(Instant time);

  /** Sets a header, which listeners can read and filter by. */
  OutgoingMessage header(String name, String value);

  /**
   * Returns a header that was set by {@link #header(String, String)}. A {@code SendInterceptor}
   * also sees the headers of a Spring message and those that the converter added.
   */
  Optional<String> header(String name);

  /** See {@link EscrowTemplate#send}. */
  void send(Object payload);

  /** See {@link EscrowTemplate#sendForReceipt}. */
  SendReceipt sendForReceipt(Object payload);

  /**
   * Sends without waiting. Not allowed within a transaction, which could not wait for the result.
   *
   * @return completes when the message is stored, or fails with a {@link SendFailedException}
   * @throws IllegalStateException within a transaction
   */
  CompletableFuture<Void> sendAsync(Object payload);

  /**
   * Sends without waiting, and reports the message's location.
   *
   * @return completes with the receipt when the message is stored, or fails with a {@link
   *     SendFailedException}
   * @throws IllegalStateException within a transaction
   */
  CompletableFuture<SendReceipt> sendAsyncForReceipt(Object payload);

  /**
   * Sends a request and waits for the reply, which is the return value of a listener method. Not
   * allowed within a transaction, because the request would not be delivered before the transaction
   * ends.
   *
   * @param replyType the type of the reply
   * @param timeout the timeout for the reply, at least a millisecond
   * @throws ListenerFailedException if the listener failed
   * @throws SendFailedException if the request is not known to be stored, or no reply arrives in
   *     time
   * @throws IllegalStateException within a transaction
   */
  default <T> T request(Object payload, Class<T> replyType, Duration timeout) {
    return request(payload, ParameterizedTypeReference.<T>forType(replyType), timeout);
  }

  /**
   * Sends a request and waits for a reply of a generic type.
   *
   * @param replyType for example {@code new ParameterizedTypeReference<List<Price>>() {}}
   */
  <T> T request(Object payload, ParameterizedTypeReference<T> replyType, Duration timeout);

  /**
   * Like {@link #request(Object, Class, Duration)}, without blocking. The payload is read before
   * this method returns. Concurrent requests have no order.
   *
   * @return fails with the exceptions of {@code request}
   * @throws IllegalStateException within a transaction
   */
  default <T> CompletableFuture<T> requestAsync(
      Object payload, Class<T> replyType, Duration timeout) {
    return requestAsync(payload, ParameterizedTypeReference.<T>forType(replyType), timeout);
  }

  /** Like {@link #requestAsync(Object, Class, Duration)}, for a reply of a generic type. */
  <T> CompletableFuture<T> requestAsync(
      Object payload, ParameterizedTypeReference<T> replyType, Duration timeout);
}
