package io.escrowmq.node;

import java.time.Duration;
import java.util.Arrays;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A step of a close. It runs beside its caller, who goes on without it if it takes too long: what
 * hangs must not keep what comes next.
 */
final class ClosingStep {

  private static final Logger log = LoggerFactory.getLogger(ClosingStep.class);

  /** Enough of a stack to see what a thread waits for, and for whom. */
  private static final int SHOWN_FRAMES = 6;

  private final String name;
  private final Thread thread;

  private ClosingStep(String name, Runnable action) {
    this.name = name;
    this.thread =
        Thread.ofPlatform()
            .daemon()
            .name("close-" + name.replace(' ', '-'))
            .start(() -> {
              try {
                action.run();
              } catch (RuntimeException e) {
                log.error("shutdown step failed: {}", name, e);
              }
            });
  }

  static ClosingStep start(String name, Runnable action) {
    return new ClosingStep(name, action);
  }

  /** True if it ends in time; else the log says where it stands. */
  boolean await(Duration atMost) {
    try {
      if (thread.join(atMost)) {
        return true;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
    log.warn(
        "{} has not ended within {} ms and is left to itself. It is in {}",
        name,
        atMost.toMillis(),
        Arrays.stream(thread.getStackTrace())
            .filter(frame -> !"java.base".equals(frame.getModuleName()))
            .limit(SHOWN_FRAMES)
            .map(StackTraceElement::toString)
            .collect(Collectors.joining(" < ")));
    return false;
  }
}
