package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Finding, cancelling and delivering delayed messages. */
final class DelayedCancellationTest {

  @AutoClose private final BrokerFixture fixture = BrokerFixture.withDefaults();
  private final long dueMs = fixture.time.nowMs() + 5_000;

  @BeforeEach
  void createTopic() {
    fixture.topic("orders", 1);
  }

  @ParameterizedTest
  @CsvSource({"A, 0", "orders+A, 0", "A, 400", "A, -400"})
  void neitherACancellationNorItsTargetIsDelivered(String target, long differenceMs) {
    fixture.send(delayed("A", dueMs));
    fixture.send(delayed("B", dueMs));

    fixture.send(delayed("C", dueMs + differenceMs).property("TIMER_DEL_UNIQKEY", target));

    assertThat(delivered()).containsExactly("B");
  }

  @Test
  void aCancellationCanBeRepeatedButIsRefusedIfItCancelsNothing() {
    fixture.send(delayed("A", dueMs));
    fixture.send(delayed("B", dueMs));
    fixture.send(delayed("C", dueMs).property("TIMER_DEL_UNIQKEY", "A"));
    fixture.send(delayed("C", dueMs).property("TIMER_DEL_UNIQKEY", "A"));

    for (long wrongMs : List.of(dueMs + 1_000, dueMs - 60_000)) {
      assertThatThrownBy(
              () -> fixture.send(delayed("C", wrongMs).property("TIMER_DEL_UNIQKEY", "B")))
          .hasMessageContaining("no message B");
    }
    assertThatThrownBy(() ->
            fixture.send(
                delayed("C", dueMs)
                    .property("TIMER_DEL_UNIQKEY", "B")
                    .property("TRAN_MSG", "true")))
        .hasMessageContaining("single plain send");
    assertThat(delivered()).containsExactly("B");
  }

  @Test
  void theOffsetIdOfTheSendFindsTheMessageBeforeAndAfterItsDelivery() {
    long position = fixture.send(delayed("A", dueMs)).positions().getFirst();
    assertThat(fixture.broker.offsets().at(position).flatMap(Message::uniqueKey)).contains("A");
    assertThat(fixture.broker.offsets().at(position - 1)).isEmpty();

    assertThat(delivered()).containsExactly("A");
    assertThat(fixture.broker.offsets().at(position))
        .contains(fixture.messages("orders", 0).getFirst());
    assertThat(fixture.broker.offsets().at(position - 1)).isEmpty();
  }

  @Test
  void anOperatorCancelsAWaitingMessageOnce() {
    fixture.send(delayed("A", dueMs));
    fixture.send(delayed("B", dueMs + 1));
    String id = firstId("orders");

    assertThat(desk().cancelDelayed(id, true).uniqueKey()).isEqualTo("A");
    assertThat(desk().delayedMessage(id)).isPresent();
    desk().cancelDelayed(id, false);

    assertThat(BrokerFixture.codeOf(() -> desk().cancelDelayed(id, false)))
        .isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
    assertThat(BrokerFixture.codeOf(() -> desk().delayedMessage("x")))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);
    assertThat(delivered()).containsExactly("B");
  }

  /** The timer has loaded the message already, because the message is due within its horizon. */
  @Test
  void aMessageThatIsDeliveredNowIsNeitherCancelledNorDeliveredAgain() {
    fixture.send(delayed("A", dueMs));
    fixture.send(delayed("B", dueMs + 1));
    fixture.pass(Duration.ofSeconds(1));
    String id = firstId("orders");

    desk().deliverDelayed(id, true);
    assertThat(fixture.bodies("orders", 0)).isEmpty();
    desk().deliverDelayed(id, false);

    assertThat(fixture.bodies("orders", 0)).containsExactly("A");
    assertThat(BrokerFixture.codeOf(() -> desk().deliverDelayed(id, false)))
        .isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
    assertThat(BrokerFixture.codeOf(() -> desk().cancelDelayed(id, false)))
        .isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
    fixture.pass(Duration.ofSeconds(10));
    assertThat(delivered()).containsExactly("A", "B");
  }

  @Test
  void ofConcurrentDeliveriesAndCancellationsOneSucceedsAndIsAudited() {
    List<String> expected = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      fixture.send(delayed("M" + i, dueMs));
      String id = firstId("orders");
      List<CompletableFuture<Boolean>> results =
          Stream.<Runnable>of(
                  () -> desk().deliverDelayed(id, false),
                  () -> desk().deliverDelayed(id, false),
                  () -> desk().cancelDelayed(id, false))
              .map(it ->
                  CompletableFuture.runAsync(it, Thread::startVirtualThread)
                      .handle((_, failure) -> failure == null))
              .toList();

      assertThat(results).map(CompletableFuture::join).containsOnlyOnce(true);
      if (!results.getLast().join()) {
        expected.add("M" + i);
      }
    }

    assertThat(delivered()).isEqualTo(expected);
    AuditLog.Query query =
        new AuditLog.Query(0, Long.MAX_VALUE, "", "Message", "", 200, Optional.empty());
    assertThat(fixture.broker.operations().auditLog().entries(query).entries())
        .hasSize(50)
        .filteredOn(it -> it.action().equals("message.deliver"))
        .hasSameSizeAs(expected);
  }

  @Test
  void aRetryCannotBeCancelled() {
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("g", 16));
    fixture.send(Requests.to("%RETRY%g").property("DELAY", "3").body("m"));

    assertThatThrownBy(() -> desk().cancelDelayed(firstId("%RETRY%g"), false))
        .hasMessageContaining("a retry cannot");
    assertThatThrownBy(() -> desk().deliverDelayed(firstId("%RETRY%g"), false))
        .hasMessageContaining("a retry is not");
  }

  @Test
  void aCommittedTransactionsMessageCannotBeCancelled() {
    SendReceipt half = fixture.send(delayed("A", dueMs).group("p").property("TRAN_MSG", "true"));
    TransactionHandle handle =
        new TransactionHandle(half.queueOffset(), half.positions().getFirst());
    BrokerFixture.get(
        fixture
            .broker
            .sending()
            .transactions()
            .end(
                new TransactionServices.EndRequest(
                    handle, "p", "c", "", TransactionServices.Decision.COMMIT, false, true)));

    assertThatThrownBy(() -> desk().cancelDelayed(firstId("orders"), false))
        .hasMessageContaining("never reversed");
    assertThatThrownBy(() -> fixture.send(delayed("C", dueMs).property("TIMER_DEL_UNIQKEY", "A")))
        .hasMessageContaining("never reversed");
    assertThat(delivered()).containsExactly("A");
  }

  @Test
  void aSagasStartCannotBeCancelled() {
    String start = "{\"saga\":\"s\",\"key\":\"k\",\"steps\":[{\"name\":\"a\",\"command\":1}]}";
    Requests request =
        Requests.to(SagaDesk.TOPIC).key("A").body(start).property("TIMER_DELIVER_MS", "" + dueMs);
    fixture.send(request);

    assertThatThrownBy(() -> fixture.send(request.property("TIMER_DEL_UNIQKEY", "A")))
        .hasMessageContaining("a saga's message");
    assertThatThrownBy(() -> desk().deliverDelayed(firstId(SagaDesk.TOPIC), false))
        .hasMessageContaining("a saga's message");
  }

  private static Requests delayed(String id, long atMs) {
    return Requests.to("orders").key(id).body(id).property("TIMER_DELIVER_MS", "" + atMs);
  }

  private List<String> delivered() {
    fixture.restart();
    fixture.pass(Duration.ofSeconds(10));
    return fixture.bodies("orders", 0);
  }

  private String firstId(String topic) {
    return desk().delayed(Optional.of(topic), Optional.empty(), 1).messages().getFirst().id();
  }

  private MessageDesk desk() {
    return fixture.broker.operations().messageAdmin();
  }
}
