package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Wire;
import io.escrowmq.saga.CancelResult;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.Step;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Applications find their sagas on whichever shard received the start. */
@Tag("campaign")
final class SagaShardsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Saga<String> GREETING =
      Saga.of("hello", String.class).step("greet", it -> it);
  private static final Saga<String> STUCK = Saga.of("stuck", String.class).step("nobody", it -> it);

  @Test
  void aSagaIsAwaitedAndCancelledOnEveryShard(@TempDir Path directory) throws Exception {
    String member;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      member = "127.0.0.1:" + socket.getLocalPort();
    }
    try (RunningServer server =
            RunningServer.start(
                directory,
                "--escrowmq.storage.type=raft",
                "--escrowmq.storage.raft.members=" + member,
                "--escrowmq.cluster.shards=2",
                "--escrowmq.cluster.lease=30s");
        EscrowClient client = EscrowClient.at(address(server)).timeout(TIMEOUT).start()) {
      Wire wire = new Wire(client);
      List<String> brokers =
          await().atMost(TIMEOUT).until(() -> wire.brokers(Saga.TOPIC), it -> it.size() == 2);
      EscrowSagas sagas = new EscrowSagas(client, new TextJson());
      for (String broker : brokers) {
        wire.sendTo(broker, start(GREETING, broker));
        wire.sendTo(broker, start(STUCK, broker));
        assertThat(sagas.cancel(STUCK, broker, "no")).isEqualTo(CancelResult.ACCEPTED);
        assertThat(sagas.awaitEnd(GREETING, broker, Duration.ofMillis(20))).isEmpty();
      }
      assertThat(sagas.state(GREETING, "other")).isEmpty();

      sagas.serve(
          Step.of("greet", String.class, String.class, (name, _) -> "hello " + name)
              .nothingToUndo()
              .outside());
      for (String broker : brokers) {
        SagaEnd end = sagas.awaitEnd(GREETING, broker, TIMEOUT).orElseThrow();
        assertThat(sagas.answers(end).get("greet", String.class)).isEqualTo("hello " + broker);
      }
    }
  }

  private static Outgoing start(Saga<String> saga, String key) {
    return Outgoing.to(Saga.TOPIC, saga.startOf(key, key, new TextJson()));
  }

  private static String address(RunningServer server) {
    return Objects.requireNonNull(
        server
            .context()
            .getBean(ServerAddresses.class)
            .of(server.context().getBean(NodeLifecycle.class).require())
            .get("nameServer"));
  }
}
