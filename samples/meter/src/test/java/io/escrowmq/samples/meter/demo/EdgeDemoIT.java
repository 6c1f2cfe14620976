package io.escrowmq.samples.meter.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("campaign")
final class EdgeDemoIT {

  @Test
  void theRecountIsExact() {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(text, true, UTF_8);
    int exitCode = EdgeDemo.execute(List.of("--readings", "50"), out, out);
    assertThat(text.toString(UTF_8))
        .contains("readings/shop-2/water: 150 received, 0 lost, 0 repeated");
    assertThat(exitCode).isZero();
  }
}
