package io.escrowmq.samples.streams.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("campaign")
class StreamsDemoIT {
  @Test
  void theAlertsEqualTheRecount() {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(printed, true, UTF_8);

    int status = StreamsDemo.run(List.of(), out, out);

    assertThat(printed.toString(UTF_8))
        .contains("kill -9 of the server", "Every alert is there, exactly once.");
    assertThat(status).isZero();
  }
}
