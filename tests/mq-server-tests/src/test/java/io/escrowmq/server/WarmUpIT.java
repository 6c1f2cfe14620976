package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The warm-up that trains the class cache must exercise the same operations as applications do. */
@Tag("campaign")
final class WarmUpIT {

  @Test
  void messagesGoEveryWay(@TempDir Path directory) throws Exception {
    try (RunningServer server = RunningServer.start(directory)) {
      WarmUp.runOn(server.node(), TimeSource.system());

      BrokerServices door = server.node().broker();
      assertThat(IntStream.range(0, 4).mapToObj(queue -> new QueueId("rehearsal", queue)))
          .flatMap(queue -> door.offsets().look(queue, 0, 10))
          .extracting(message -> message.uniqueKey().orElse(""))
          .containsExactlyInAnyOrder("COMMIT", "half", "plain");
    }
  }
}
