package io.escrowmq.crash.bank;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The points in a child JVM's code at which the JVM can halt as if it were killed. The JVM halts at
 * the n-th point that any of its threads reaches. Thread-safe.
 */
final class FaultPoints {

  /** The exit status of a halted process, the same as after SIGKILL. */
  static final int STATUS = 137;

  private final Path halts;
  private final String process;
  private final AtomicLong left;

  /**
   * Arms the points.
   *
   * @param halts the file to which the name of the halting point is appended
   * @param after the number of the point that halts the JVM, from 1; 0 for none
   */
  FaultPoints(Path halts, String process, long after) {
    this.halts = halts;
    this.process = process;
    this.left = new AtomicLong(after <= 0 ? Long.MAX_VALUE : after);
  }

  /** No point ends the process from now on. */
  void disarm() {
    left.set(Long.MAX_VALUE);
  }

  /** A thread reached the point of this name. */
  void reached(String point) {
    if (left.decrementAndGet() != 0) {
      return;
    }
    try {
      Files.writeString(
          halts,
          process + ": " + point + "\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException("the point of the halt cannot be noted in " + halts, e);
    }
    Runtime.getRuntime().halt(STATUS);
  }
}
