package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.ServerProcess;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Kills a server at a random moment of a phase whose start and end the server logs. The window of
 * that moment grows after a hit and shrinks after a miss, so that kills cover the whole phase on
 * any machine.
 */
final class PhaseKiller {

  private final String startText;
  private final String endText;
  private final Random random;
  private long windowNanos;
  private int hits;

  PhaseKiller(String startText, String endText, Duration firstWindow, Random random) {
    this.startText = startText;
    this.endText = endText;
    this.windowNanos = firstWindow.toNanos();
    this.random = random;
  }

  /**
   * Kills the server in the current or next phase, or outside a phase once no further phase is
   * expected.
   */
  void kill(ServerProcess server, BooleanSupplier noneExpected) throws IOException {
    StringBuilder lines = new StringBuilder();
    try (InputStream log = new FileInputStream(server.log().toFile())) {
      if (!isInPhase(log, lines)) {
        lines.setLength(0);
      }
      await(startText)
          .atMost(RetentionLoad.TIMEOUT)
          .pollInSameThread()
          .pollInterval(Duration.ofMillis(3))
          .until(() -> isInPhase(log, lines) || noneExpected.getAsBoolean());
      boolean started = lines.indexOf(startText) >= 0;
      LockSupport.parkNanos(random.nextLong(windowNanos + 1));
      server.kill();
      if (isInPhase(log, lines)) {
        hits++;
        windowNanos += windowNanos / 4;
      } else if (started) {
        windowNanos /= 2;
      }
    }
  }

  /** Returns the number of kills after which the log ended within the phase. */
  int hits() {
    return hits;
  }

  private boolean isInPhase(InputStream log, StringBuilder lines) throws IOException {
    lines.append(new String(log.readNBytes(log.available()), ISO_8859_1));
    // A restart or the stack trace of a failure also ends a phase.
    int start = lines.lastIndexOf(startText);
    return start >= 0
        && Stream.of(endText, "store open", "\tat ").allMatch(end -> lines.indexOf(end, start) < 0);
  }
}
