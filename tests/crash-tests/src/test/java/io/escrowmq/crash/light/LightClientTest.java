package io.escrowmq.crash.light;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Sent;
import io.escrowmq.light.Subscription;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The light client with a server of ours, and what only that one does. */
final class LightClientTest extends LightContract {

  private ServerProcess server;

  @BeforeAll
  void start(@TempDir Path directory) {
    server =
        ServerProcess.startQuickly(
            ServerProcess.jar(),
            directory.resolve("data"),
            List.of(
                "--escrowmq.transactions.check-first=1s",
                "--escrowmq.transactions.check-interval=1s"));
  }

  @AfterAll
  void stop() {
    server.stop();
    server.close();
  }

  @Override
  String nameServer() {
    return server.nameServer();
  }

  private EscrowClient member(Map<String, Outcome> journal) {
    return EscrowClient.at(nameServer())
        .transactions("shop", key -> journal.getOrDefault(key, Outcome.UNKNOWN))
        .start();
  }

  @Test
  void anotherMemberAnswersForTransactionsThatWereLeftOpen() throws Exception {
    try (EscrowClient first = member(Map.of())) {
      for (String key : List.of("dropped", "kept")) {
        first.begin(key).sendAll(List.of(Outgoing.to(topic, key + 1), Outgoing.to(topic, key + 2)));
      }
    }
    client.listen(listening, inbox::add);
    try (EscrowClient _ = member(Map.of("kept", Outcome.COMMIT, "dropped", Outcome.ROLLBACK))) {
      assertThat(next(2)).containsExactlyInAnyOrder("kept1", "kept2");
      Awaitility.await()
          .atMost(PATIENCE)
          .until(() -> server.get("/api/v1/transactions").contains("\"transactions\":[]"));
    }
    assertThat(server.get("/api/v1/topics/" + topic)).contains("\"messages\":2,\"queues\"");
  }

  @Test
  void workThatOutlastsItsLeaseIsDoneOnce() throws Exception {
    client.send(Outgoing.to(topic, "slow"));
    CountDownLatch mayEnd = new CountDownLatch(1);
    client.listen(
        listening.lease(Duration.ofSeconds(2)),
        message -> {
          inbox.add(message);
          mayEnd.await();
        });
    assertThat(next().attempt()).isOne();

    assertThat(inbox.poll(3, TimeUnit.SECONDS)).as("a second delivery").isNull();
    mayEnd.countDown();
  }

  @Test
  void theLastAttemptMakesADeadLetter() throws Exception {
    client.send(Outgoing.to(topic, "poison").property("amount", "2000"));
    client.send(Outgoing.to(topic, "small").property("amount", "2"));
    AtomicInteger attempts = new AtomicInteger();
    client.listen(
        listening.where("amount > 1000").retryAfter(Duration.ofMillis(1)),
        _ -> {
          throw new AssertionError("attempt " + attempts.incrementAndGet());
        });
    client.listen(Listening.to("%DLQ%g-" + topic, "mourners"), inbox::add);

    assertThat(next().text()).isEqualTo("poison");
    assertThat(attempts).hasValue(17);
  }

  @Test
  void aWrongConditionIsTrouble() {
    client.send(Outgoing.to(topic, "any"));
    Subscription subscription = client.listen(listening.where("amount >"), inbox::add);

    Awaitility.await().atMost(PATIENCE).until(() -> subscription.trouble().isPresent());
    assertThat(subscription.trouble().orElseThrow().kind()).isEqualTo(ClientException.Kind.REFUSED);
  }

  @Test
  void aRequestThatNobodyAnswersSaysThatItIsStored() {
    client.send(Outgoing.to(topic, "first"));

    assertThatThrownBy(() -> client.request(Outgoing.to(topic, "anybody?"), Duration.ofSeconds(2)))
        .isInstanceOfSatisfying(
            ClientException.class,
            it -> assertThat(it.kind()).isEqualTo(ClientException.Kind.NO_REPLY));
  }

  @Test
  void anIdempotencyKeyNamesAMessageForBothClients() throws Exception {
    Outgoing payment = Outgoing.to(topic, "paid").idempotencyKey("p-17");
    Sent first = client.send(payment);
    assertThat(client.send(payment)).isEqualTo(first);
    assertThatThrownBy(() -> client.send(Outgoing.to(topic, "other").idempotencyKey("p-17")))
        .hasMessageContaining("another message has this key");

    DefaultMQProducer official = official();
    try {
      Message again = new Message(topic, "paid".getBytes(UTF_8));
      again.putUserProperty("EMQ_IDEMPOTENCY_KEY", "p-17");
      assertThat(official.send(again).getTransactionId()).isEqualTo(first.id());
    } finally {
      Thread.ofVirtual().start(official::shutdown);
    }
    assertThat(server.get("/api/v1/topics/" + topic)).contains("\"messages\":1,\"queues\"");
  }
}
