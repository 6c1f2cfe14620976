package io.escrowmq.samples.demo;

import java.io.Serial;
import org.jspecify.annotations.Nullable;

/** The demo cannot continue. The message gives the failure, its cause and the remedy. */
public final class DemoFailure extends RuntimeException {
  @Serial private static final long serialVersionUID = 1L;

  public DemoFailure(String whatAndWhy, String whatToDo) {
    this(whatAndWhy, whatToDo, null);
  }

  public DemoFailure(String whatAndWhy, String whatToDo, @Nullable Throwable cause) {
    super(whatAndWhy + System.lineSeparator() + "What to do: " + whatToDo, cause);
  }
}
