package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.client.ListenerRetryPolicy;
import java.time.Duration;
import java.util.List;

/**
 * The defaults for listeners whose annotation sets no value.
 *
 * @param concurrency the number of concurrent calls
 * @param attempts the number of deliveries before a message becomes a dead letter; does not apply
 *     to ordered listeners
 * @param backOff the delays between deliveries; empty for the server's delays
 * @param notRetried the exception types that make a message a dead letter immediately
 * @param autoStartup whether listeners start automatically
 */
public record ListenerDefaults(
    int concurrency,
    int attempts,
    List<Duration> backOff,
    List<Class<? extends Throwable>> notRetried,
    boolean autoStartup) {

  /** The defaults of an application that sets nothing. */
  public static final ListenerDefaults NONE =
      new ListenerDefaults(8, 16, List.of(), List.of(), true);

  public ListenerDefaults {
    backOff = List.copyOf(backOff);
    notRetried = List.copyOf(notRetried);
    if (concurrency < 1 || attempts < 1) {
      throw new SetupException(
          "escrowmq.client.listener has concurrency " + concurrency + ", attempts " + attempts,
          "Both must be 1 or more.");
    }
    if (backOff.stream().anyMatch(pause -> pause.compareTo(ListenerRetryPolicy.MIN_BACK_OFF) < 0)) {
      throw new SetupException(
          "escrowmq.client.listener.back-off has a delay of less than one second",
          "The minimum delay before a redelivery is one second.");
    }
  }
}
