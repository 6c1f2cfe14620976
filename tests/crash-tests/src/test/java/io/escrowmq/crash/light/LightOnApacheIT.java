package io.escrowmq.crash.light;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.rocketmq.DevRocketMq;
import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the light client's contract against Apache RocketMQ. */
@Tag("campaign")
final class LightOnApacheIT extends LightContract {

  private DevRocketMq apache;

  @BeforeAll
  void start(@TempDir Path directory) {
    apache =
        DevRocketMq.start(directory, List.of("broker-a"), Map.of("autoCreateTopicEnable", "true"));
    // RocketMQ's name server learns of the template topic for auto-creation shortly after the
    // broker starts.
    try (EscrowClient first = EscrowClient.at(nameServer()).start()) {
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreException(ClientException.class)
          .until(() -> first.send(Outgoing.to("first", "hello")) != null);
    }
  }

  @AfterAll
  void stop() {
    apache.close();
  }

  @Override
  String nameServer() {
    return apache.nameServer();
  }

  @Test
  void aTransactionIsRefused() {
    try (EscrowClient own =
        EscrowClient.at(nameServer()).transactions("shop", _ -> Outcome.UNKNOWN).start()) {
      assertThatThrownBy(() -> own.begin("t-1").send(Outgoing.to(topic, "held")))
          .hasMessageContaining("not supported");
    }
  }
}
