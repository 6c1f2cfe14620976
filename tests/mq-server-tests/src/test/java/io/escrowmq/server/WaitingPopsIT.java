package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.spi.protocol.TopicConfig;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class WaitingPopsIT {
  /**
   * A stop or a shard move waits for requests in flight. It must not wait for a long-polling pop,
   * which can take 30 s.
   */
  @Test
  void aPopThatWaitsForMessagesIsNoRequestInFlight(@TempDir Path directory) throws Exception {
    try (RunningServer server = RunningServer.start(directory);
        EscrowClient client =
            EscrowClient.at(
                    server
                        .context()
                        .getBean(ServerAddresses.class)
                        .of(server.node())
                        .get("remoting"))
                .start()) {
      server.node().broker().topics().createOrUpdate(TopicConfig.of("quiet", 1));
      client.listen(Listening.to("quiet", "patient"), _ -> {});

      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(server.get("/actuator/prometheus").body())
                  .containsPattern("remoting_pulls_waiting\\S* [1-9]")
                  .containsPattern("remoting_requests_in_flight\\S* 0"));
    }
  }
}
