package io.escrowmq.clienttests.grpc;

import static io.escrowmq.clienttests.grpc.GrpcClients.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.server.process.ServerProcess;
import java.time.Duration;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** While the server is paused, calls time out. Clients recover when the server resumes. */
@Execution(ExecutionMode.SAME_THREAD)
@Tag("campaign")
final class TimeoutIT {

  /**
   * The Java client has one timeout for all requests. The timeout must suffice for a running server
   * on a busy machine, and the test waits this long for the paused server.
   */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);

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

    Producer producer =
        GrpcClients.PROVIDER
            .newProducerBuilder()
            .setClientConfiguration(
                ClientConfiguration.newBuilder()
                    .setEndpoints(server.grpc())
                    .setRequestTimeout(REQUEST_TIMEOUT)
                    .build())
            .setMaxAttempts(1)
            .build();
    assertSends(producer);
    server.pause();
    assertThatThrownBy(() -> producer.send(message("java", "meanwhile").build()))
        .hasStackTraceContaining("DEADLINE_EXCEEDED");
    server.resume();
    assertSends(producer);
  }

  private static void assertSends(Producer producer) throws Exception {
    assertThat(producer.send(message("java", "x").build()).getMessageId()).isNotNull();
  }

  @Test
  void theNodeClientGoesOn() throws Exception {
    try (NodeClient node = NodeClient.start(new GrpcClients(server), "send", "node", "")) {
      assertSends(node);
      server.pause();
      node.tell("meanwhile");
      assertThat(node.next(1)).containsExactly("refused meanwhile Error 4");
      server.resume();
      assertSends(node);
    }
  }

  private static void assertSends(NodeClient node) throws Exception {
    node.tell("x");
    assertThat(node.next(1)).containsExactly("sent x");
  }
}
