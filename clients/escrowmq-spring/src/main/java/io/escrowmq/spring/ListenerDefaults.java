package io.escrowmq.spring;

import java.time.Duration;
import java.util.List;

/**
 * What holds for listeners that say nothing else.
 *
 * @param concurrency calls at once
 * @param attempts deliveries before a message becomes a dead letter, or {@link
 *     EscrowListener#DEFAULT_ATTEMPTS}; ordered listeners never give up by this
 * @param backOff pauses between them; empty for the server's
 * @param notRetried failures after which a message is a dead letter at once
 * @param autoStartup whether they receive from the start
 */
public record ListenerDefaults(
    int concurrency,
    int attempts,
    List<Duration> backOff,
    List<Class<? extends Throwable>> notRetried,
    boolean autoStartup) {

  /** Of an application that sets nothing. */
  public static final ListenerDefaults NONE =
      new ListenerDefaults(8, EscrowListener.DEFAULT_ATTEMPTS, List.of(), List.of(), true);

  public ListenerDefaults {
    backOff = List.copyOf(backOff);
    notRetried = List.copyOf(notRetried);
    boolean usual = attempts == EscrowListener.DEFAULT_ATTEMPTS;
    if (concurrency < 1 || (attempts < 1 && !usual)) {
      throw new SetupException(
          "escrowmq.client.listener has concurrency " + concurrency + ", attempts " + attempts,
          "Both have to be 1 or more.");
    }
    if (backOff.stream().anyMatch(pause -> pause.compareTo(Attempts.SHORTEST_PAUSE) < 0)) {
      throw new SetupException(
          "escrowmq.client.listener.back-off has a pause below a second",
          "A message comes again after a second or more.");
    }
  }
}
