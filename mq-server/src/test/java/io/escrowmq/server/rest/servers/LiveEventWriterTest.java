package io.escrowmq.server.rest.servers;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.overview.LivePointHistory;
import io.escrowmq.spi.storage.TimeSource;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class LiveEventWriterTest {

  /** Without keep-alive comments, a proxy would close the idle connection after a minute. */
  @Test
  void whereNothingHappensCommentsKeepTheConnection() throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new LiveEventWriter(new LivePointHistory(TimeSource.system()), out, TimeSource.system())
        .write(Duration.ofMillis(20), Duration.ofMillis(1));
    assertThat(out.toString(StandardCharsets.UTF_8))
        .matches("event: history\ndata: \\{\"points\":\\[]}\n\n(: nothing new\n\n)+");
  }
}
