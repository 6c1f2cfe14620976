package io.escrowmq.samples.demo;

import java.io.Serial;
import org.jspecify.annotations.Nullable;

/** The demo cannot continue. The message gives the failure, its cause and the remedy. */
public final class DemoFailure extends RuntimeException {
  @Serial private static final long serialVersionUID = 1L;

  public DemoFailure(String problem, String remedy) {
    this(problem, remedy, null);
  }

  public DemoFailure(String problem, String remedy, @Nullable Throwable cause) {
    super(problem + System.lineSeparator() + "What to do: " + remedy, cause);
  }

  /** Returns the failure of a demo whose server did not start. */
  public static DemoFailure ofServerStart(IllegalStateException cause) {
    return new DemoFailure(
        "The server failed to start: " + cause.getMessage(),
        "Read its last log lines above; check --storage and --set, and that the Java version is 25.",
        cause);
  }
}
