package io.escrowmq.spring.internal.messages;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.internal.DeliveryTimeCheck;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The earliest delivery of a message.
 *
 * @param time with a delay, only the sender's estimate, which receivers see as the delivery time
 * @param delay counted by the broker, which prefers a delay to a time; null for an absolute time
 */
public record DeliveryTime(Instant time, @Nullable Duration delay) {

  public static DeliveryTime at(Instant time) {
    return new DeliveryTime(DeliveryTimeCheck.checked(time), null);
  }

  public static DeliveryTime after(Duration delay) {
    return new DeliveryTime(DeliveryTimeCheck.checked(Instant.now().plus(delay)), delay);
  }

  Outgoing applyTo(Outgoing message) {
    Outgoing timed = message.deliverAt(time);
    return delay == null ? timed : timed.deliverAfter(delay);
  }
}
