package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.ScriptedServer.ReceivedRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests sending while routes change. */
@Timeout(60)
final class ReroutingTest {

  private final ManualClock clock = new ManualClock();
  private ScriptedServer former;
  private ScriptedServer next;
  private EscrowClient client;

  @BeforeEach
  void start() throws IOException {
    former = new ScriptedServer();
    next = new ScriptedServer();
    former.routesTo(Map.of("a", former, "b", next));
    former.addLayout("a", former);
    client = EscrowClient.at(former.address()).clock(clock).start();
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    former.close();
    next.close();
  }

  private static Outgoing keyed(String body) {
    return Outgoing.to("accounts", body).orderedBy("e");
  }

  private static ReceivedRequest expect(ScriptedServer broker, String body, int layout)
      throws InterruptedException {
    ReceivedRequest request = broker.next();
    assertThat(request.text()).isEqualTo(body);
    assertThat(request.field("layout")).isEqualTo(Integer.toString(layout));
    return request;
  }

  private void cacheRoute() {
    client.clientContext().topicRouteCache().query("accounts").join();
  }

  @Test
  void anUnknownOutcomeIsResolvedAtTheFormerBrokerBeforeTheKeyMoves() throws Exception {
    CompletableFuture<Sent> first = client.sendAsync(keyed("1"));
    CompletableFuture<Sent> second = client.sendAsync(keyed("2"));
    ReceivedRequest unanswered = expect(former, "1", 1);
    former.addLayout("b", next);
    cacheRoute();
    unanswered.answer(ProtocolCodes.NOT_SERVING);

    ReceivedRequest repeated = expect(former, "1", 1);
    assertThat(repeated.field("repeated")).isEqualTo("true");
    repeated.answer(ProtocolCodes.STALE_LAYOUT);
    expect(next, "1", 2).stored(0);
    expect(next, "2", 2).stored(1);

    assertThat(List.of(first.join().broker(), second.join().broker())).containsOnly("b");
  }

  @Test
  void anIdempotencyKeyIsLookedUpAtItsFormerBrokerUnlessItsBrokerRulesThatOut() throws Exception {
    former.addLayout("b", next);

    CompletableFuture<Sent> known = client.sendAsync(keyed("1").idempotencyKey("old"));
    expect(next, "1", 100_000_002).answer(ProtocolCodes.STALE_LAYOUT);
    expect(former, "1", -2).stored(7);
    assertThat(known.join().broker()).isEqualTo("a");

    CompletableFuture<Sent> fresh =
        client.sendAsync(Outgoing.to("accounts", "2").idempotencyKey("new"));
    expect(next, "2", 100_000_002).answer(ProtocolCodes.STALE_LAYOUT);
    expect(former, "2", -2).answer(ProtocolCodes.STALE_LAYOUT);
    expect(next, "2", 2).stored(0);
    assertThat(fresh.join().broker()).isEqualTo("b");

    CompletableFuture<Sent> ruledOut = client.sendAsync(keyed("3").idempotencyKey("newer"));
    expect(next, "3", 100_000_002).stored(1);
    assertThat(ruledOut.join().broker()).isEqualTo("b");
  }

  @Test
  void aTransactionMovesOnlyWhileItHoldsNoMessage() throws Exception {
    Transactions transactions = client.transactions("bank", key -> Outcome.UNKNOWN);
    Transaction open = transactions.begin("open");
    open.sendAllAsync(List.of(keyed("1")));
    expect(former, "1", 1).answer(ProtocolCodes.SUCCESS, "transactionId", "A");
    former.addLayout("b", next);

    CompletableFuture<Void> moved =
        CompletableFuture.runAsync(() -> transactions.begin("new").send(keyed("2")));
    expect(former, "2", 1).answer(ProtocolCodes.STALE_LAYOUT);
    former.next(ProtocolCodes.OPEN_TRANSACTION).answer(ProtocolCodes.SUCCESS);
    expect(next, "2", 2).answer(ProtocolCodes.SUCCESS, "transactionId", "B");
    moved.join();

    open.sendAllAsync(List.of(keyed("3")));
    expect(former, "3", 1).answer(ProtocolCodes.SUCCESS, "transactionId", "A");
    open.awaitHeld();
  }

  @Test
  void aRepeatedTransactionKeyIsFoundAtItsFormerBroker() throws Exception {
    Transactions transactions = client.transactions("bank", key -> Outcome.UNKNOWN);
    former.addLayout("b", next);

    CompletableFuture<Void> open =
        CompletableFuture.runAsync(() -> transactions.begin("open").send(keyed("1")));
    ReceivedRequest lookup = former.next(ProtocolCodes.OPEN_TRANSACTION);
    assertThat(lookup.field("existingOnly")).isEqualTo("true");
    lookup.answer(ProtocolCodes.SUCCESS, "transactionId", "A");
    expect(former, "1", 1).answer(ProtocolCodes.SUCCESS, "transactionId", "A");
    open.join();

    CompletableFuture<Void> decided =
        CompletableFuture.runAsync(() -> transactions.begin("decided").send(keyed("2")));
    former.next(ProtocolCodes.OPEN_TRANSACTION).answer(ProtocolCodes.TRANSACTION_DECIDED);
    assertThatThrownBy(decided::join).hasCauseInstanceOf(ClientException.class);

    transactions.uniqueKeys().begin("new").sendAllAsync(List.of(keyed("3")));
    expect(next, "3", 2).answer(ProtocolCodes.SUCCESS, "transactionId", "B");
  }

  @Test
  void aTransactionKeepsItsBrokerWhenTheTopicThatItCreatedIsSpread() throws Exception {
    former.lacksTopic("accounts");
    Transaction open = client.transactions("bank", key -> Outcome.UNKNOWN).begin("open");
    open.sendAllAsync(List.of(keyed("1")));
    expect(former, "1", 1).answer(ProtocolCodes.SUCCESS, "transactionId", "A");
    former.lacksTopic("");
    former.addLayout("b", next);

    open.sendAllAsync(List.of(keyed("2")));
    expect(former, "2", 1).answer(ProtocolCodes.SUCCESS, "transactionId", "A");
    open.awaitHeld();
  }

  @Test
  void anIdleProducerFetchesTheRouteBeforeItSends() throws Exception {
    cacheRoute();
    former.addLayout("b", next);
    clock.advance(Duration.ofSeconds(32));

    CompletableFuture<Sent> sent = client.sendAsync(keyed("1"));
    expect(next, "1", 2).stored(0);

    assertThat(sent.join().broker()).isEqualTo("b");
  }

  @Test
  void anExpiredRouteIsUsedWhileLookupsFail() throws Exception {
    former.addLayout("b", next);
    cacheRoute();
    former.refuseRoutes(true);
    clock.advance(Duration.ofSeconds(32));

    CompletableFuture<Sent> sent = client.sendAsync(keyed("1"));
    expect(next, "1", 2).stored(0);

    assertThat(sent.join().broker()).isEqualTo("b");
  }

  @Test
  void aLookupFailsOnlyIfEveryNameServerRefusesIt() {
    try (EscrowClient own =
        EscrowClient.at(former.address() + ";" + next.address()).clock(clock).start()) {
      Wire wire = new Wire(own);
      former.refuseRoutes(true);
      assertThat(wire.brokers("first")).containsExactly("a");

      former.refuseRoutes(false);
      next.refuseRoutes(true);
      assertThat(wire.brokers("second")).containsExactly("a", "b");

      former.refuseRoutes(true);
      assertThatThrownBy(() -> wire.brokers("third")).hasMessageContaining("was refused");
    }
  }
}
