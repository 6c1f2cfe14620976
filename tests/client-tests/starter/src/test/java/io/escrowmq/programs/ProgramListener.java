package io.escrowmq.programs;

import io.escrowmq.spring.EscrowListener;
import java.util.function.Consumer;

/** Passes the names of programs to a test, within the listener's transaction. */
record ProgramListener(Consumer<String> onProgram) {

  @EscrowListener(
      topic = "${spring.application.name}-programs",
      group = "${spring.application.name}-programs",
      concurrency = 3,
      backOff = "1s")
  void receive(String name) {
    onProgram.accept(name);
  }
}
