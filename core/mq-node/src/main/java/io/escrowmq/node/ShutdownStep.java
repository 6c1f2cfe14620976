package io.escrowmq.node;

import java.time.Duration;
import java.util.Arrays;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One step of a shutdown. The step runs on its own thread, so that the caller can continue after a
 * timeout and a hung step does not block the following steps.
 */
final class ShutdownStep {

  private static final Logger log = LoggerFactory.getLogger(ShutdownStep.class);

  /** Enough stack frames to show where a thread is blocked. */
  private static final int SHOWN_FRAMES = 6;

  private final BackgroundWork background;
  private final String name;
  private final Thread thread;

  private ShutdownStep(BackgroundWork background, String name, Runnable action) {
    this.background = background;
    this.name = name;
    this.thread =
        background.startThread(
            "close-" + name.replace(' ', '-'),
            () -> {
              try {
                action.run();
              } catch (RuntimeException e) {
                log.error("shutdown step failed: {}", name, e);
              }
            });
  }

  static ShutdownStep start(BackgroundWork background, String name, Runnable action) {
    return new ShutdownStep(background, name, action);
  }

  /** Waits for the step. On a timeout, logs the step's stack trace and returns false. */
  boolean await(Duration timeout) {
    if (background.join(thread, timeout)) {
      return true;
    }
    if (Thread.currentThread().isInterrupted()) {
      return false;
    }
    log.warn(
        "{} did not finish within {} ms; continuing the shutdown. It is blocked in {}",
        name,
        timeout.toMillis(),
        Arrays.stream(thread.getStackTrace())
            .filter(frame -> !"java.base".equals(frame.getModuleName()))
            .limit(SHOWN_FRAMES)
            .map(StackTraceElement::toString)
            .collect(Collectors.joining(" < ")));
    return false;
  }
}
