package io.escrowmq.clienttests.grpc;

import static io.escrowmq.clienttests.grpc.GrpcClients.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.ServerProcess;
import java.time.Duration;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** While the server is paused, calls time out. Clients recover when the server resumes. */
@Execution(ExecutionMode.SAME_THREAD)
final class TimeoutIT {

  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(1);

  private static ServerProcess server;

  @BeforeAll
  static void start() {
    server = Servers.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void theJavaClientGoesOn() throws Exception {
    // Without topics the start makes no request, which the short timeout could fail.
    Producer producer =
        GrpcClients.PROVIDER
            .newProducerBuilder()
            .setClientConfiguration(
                ClientConfiguration.newBuilder()
                    .setEndpoints(server.grpc())
                    .setRequestTimeout(Duration.ofSeconds(1))
                    .build())
            .setMaxAttempts(1)
            .build();
    awaitSent(producer);
    server.pause();
    assertThatThrownBy(() -> producer.send(message("java", "meanwhile").build()))
        .hasStackTraceContaining("DEADLINE_EXCEEDED");
    server.resume();
    awaitSent(producer);
  }

  private static void awaitSent(Producer producer) {
    // A busy machine may take longer than the second that this client has.
    await()
        .atMost(AWAIT_TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(() -> producer.send(message("java", "x").build()));
  }

  @Test
  void theNodeClientGoesOn() throws Exception {
    try (NodeClient node = NodeClient.start(new GrpcClients(server), "send", "node", "")) {
      awaitSent(node);
      server.pause();
      node.tell("meanwhile");
      assertThat(node.next(1)).containsExactly("refused meanwhile Error 4");
      server.resume();
      awaitSent(node);
    }
  }

  private static void awaitSent(NodeClient node) {
    await()
        .atMost(AWAIT_TIMEOUT)
        .until(() -> {
          node.tell("x");
          return node.next(1).getFirst().equals("sent x");
        });
  }
}
