package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Quotas as an operator manages them: the command, the REST API, the audit log and the metrics. */
final class QuotaCommandIT {

  @Test
  void aQuotaIsSetObservedAndDeletedWhileTheServerRuns(@TempDir Path directory) throws Exception {
    try (RunningServer server = RunningServer.start(directory);
        MqttTestClient device =
            MqttTestClient.connect(
                server.node().endpoints().get("mqtt"), ConnectBuilder.of("meter"))) {
      device.expectAccepted();
      assertThat(mq(server, "list")).contains("There are no quotas");
      assertThat(mq(server, "set", "--default-topic", "--bytes-in", "10MB")).startsWith("0");
      assertThat(
              mq(
                  server,
                  "set",
                  "--topic",
                  "meters",
                  "--messages-in",
                  "2",
                  "--reason",
                  "a noisy fleet"))
          .contains("meters (does not exist)");
      assertThat(mq(server, "set", "--topic", "meters", "--bytes-in", "Unlimited"))
          .containsPattern(" 2 +unlimited +-");
      assertThat(mq(server, "list")).containsPattern("topic +\\(default\\) +- +10485760");

      for (int i = 0; i < 4; i++) {
        device.publish("meters/7", "reading");
      }
      assertThat(mq(server, "usage"))
          .containsPattern("topic +meters +messages-in +2 ")
          .doesNotContain("bytes-in");
      assertThat(server.get("/actuator/prometheus").body())
          .containsPattern(
              "escrowmq_quota_charged_total\\{.*name=\"meters\",quota=\"messages-in\".*} 4.0")
          .contains("# HELP escrowmq_quota_limit The limit");
      assertThat(server.get("/api/v1/audit?action=quota.set").body())
          .contains("topic meters", "default topic", "a noisy fleet");

      assertThat(mq(server, "set", "--topic", "meters", "--bytes-in", "default"))
          .containsPattern(" 2 +- +-");
      assertThat(mq(server, "delete", "--topic", "meters")).startsWith("0");
      assertThat(mq(server, "delete", "--topic", "meters"))
          .contains("There is no quota of topic meters");
      assertThat(mq(server, "set", "--default-topic", "--bytes-in", "default")).contains("Deleted");
      limitsWithoutEffectAreRefused(server);
    }
  }

  private static void limitsWithoutEffectAreRefused(RunningServer server) {
    assertThat(mq(server, "set", "--user", "ann", "--messages-in", "5"))
        .contains("does not authenticate");
    assertThat(mq(server, "set", "--topic", "t", "--connections", "5"))
        .contains("one connection serves many topics");
    assertThat(mq(server, "set", "--topic", "t", "--messages-in", "0"))
        .contains("'0' is not a limit");
    assertThat(mq(server, "set", "--topic", "", "--messages-in", "1"))
        .contains("The name is empty");
    assertThat(mq(server, "set", "--topic", "t")).contains("at least one limit");
    assertThat(mq(server, "list")).contains("There are no quotas");
  }

  /** Returns the exit code and the output of {@code mq quota}. */
  private static String mq(RunningServer server, String... arguments) {
    return DevicesIT.mq(
        server, Stream.concat(Stream.of("quota"), Stream.of(arguments)).toArray(String[]::new));
  }
}
