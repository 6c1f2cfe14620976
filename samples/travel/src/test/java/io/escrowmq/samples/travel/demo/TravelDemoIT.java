package io.escrowmq.samples.travel.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("campaign")
class TravelDemoIT {
  @Test
  void everyTripIsWholeOrUndone() {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(printed, true, UTF_8);

    int status = TravelDemo.run(List.of(), out, out);

    assertThat(printed.toString(UTF_8)).contains("time limit", "Every trip is whole or undone.");
    assertThat(status).isZero();
  }
}
