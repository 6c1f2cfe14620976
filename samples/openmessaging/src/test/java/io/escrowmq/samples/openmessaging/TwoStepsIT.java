package io.escrowmq.samples.openmessaging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.process.ServerProcess;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that {@link TwoSteps} prints the received message, also when it runs a second time. */
@Tag("campaign")
final class TwoStepsIT {

  @Test
  void itPrintsTheOrder(@TempDir Path directory) {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream terminal = System.out;
    try (ServerProcess server = ServerProcess.start(directory.resolve("data"))) {
      System.setOut(new PrintStream(printed, true, UTF_8));
      for (int i = 0; i < 2; i++) {
        TwoSteps.main("oms:escrow://" + server.nameServer() + "/test");
      }
    } finally {
      System.setOut(terminal);
    }

    assertThat(printed.toString(UTF_8).lines())
        .containsExactly("received: one book", "received: one book");
  }
}
