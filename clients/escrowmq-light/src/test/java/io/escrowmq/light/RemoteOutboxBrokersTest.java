package io.escrowmq.light;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.light.internal.outbox.OutboxBrokers.AppendResult;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Lease;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Message;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Position;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Refusal;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Refused;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Stored;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Target;
import io.escrowmq.light.internal.outbox.RemoteOutboxBrokers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The requests of an outbox relay, against a scripted server. */
final class RemoteOutboxBrokersTest {
  private static final Lease LEASE = new Lease("bank", 7, "h");

  private final ScriptedServer server = new ScriptedServer();
  private final EscrowClient client = EscrowClient.at(server.address()).start();
  private final OutboxBrokers brokers = new RemoteOutboxBrokers(client);

  RemoteOutboxBrokersTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    client.close();
    server.close();
  }

  @Test
  void anAppendHasFixedBytesAndARefusalIsConfirmedByAClaim() throws Exception {
    CompletableFuture<AppendResult> result = append(1);
    ScriptedServer.ReceivedRequest request = server.next(30_041);
    assertThat(request.frame().fields())
        .containsAllEntriesOf(
            Map.of("source", "bank", "epoch", "7", "holder", "h", "sequence", "3"));
    assertThat(request.frame().body())
        .isEqualTo(
            ByteBuffer.wrap(
                HexFormat.of()
                    .parseHex(
                        "0000000169"
                            + "00000001"
                            + "0000000174"
                            + "ffffffff"
                            + "0000000000000005"
                            + "000000056b01c3a402"
                            + "0000000162")));
    refuse(request);
    answerClaim(2);
    assertThat(result.get()).isEqualTo(new Refused(5, List.of(new Refusal(0, true, "no"))));
  }

  @Test
  void aRefusedRetryOfAStoredBatchIsReportedAsStored() throws Exception {
    CompletableFuture<AppendResult> result = append(1);
    server.next(ProtocolCodes.OUTBOX_APPEND).hangUp();
    refuse(server.next(ProtocolCodes.OUTBOX_APPEND));
    answerClaim(3);
    assertThat(result.get()).isEqualTo(new Stored(5));
  }

  @Test
  void anOversizedBatchIsHalvedUntilOneMessageRemains() throws Exception {
    for (int size = 2; size > 0; size--) {
      CompletableFuture<AppendResult> result = append(size);
      server.next(ProtocolCodes.OUTBOX_APPEND).answer(ProtocolCodes.MESSAGE_ILLEGAL);
      answerClaim(2);
      assertThat(result.get())
          .isEqualTo(new Refused(5, List.of(new Refusal(size - 1, size == 1, ""))));
    }
  }

  @Test
  void aRowWithAPriorityWaitsForTheUpgradeOfAnOlderServer() throws Exception {
    String properties = Wire.properties(Outgoing.to("t", "").priority(1));
    Message message = new Message("t", -1, 5, properties, UTF_8.encode("b"));

    CompletableFuture<AppendResult> result =
        brokers.append("a", LEASE, 3, UTF_8.encode("i"), List.of(message));
    answerClaim(2);

    assertThat(result.get())
        .isEqualTo(
            new Refused(5, List.of(new Refusal(0, false, InboundFrame.NO_PRIORITIES.remark()))));
  }

  @Test
  void aServerWithoutTheOutboxIsNamedAsTheCause() throws Exception {
    server.routesTo(Map.of());
    assertThatThrownBy(brokers.brokers()::join).hasMessageContaining("Apache RocketMQ");

    server.routesTo(Map.of("a", server));
    CompletableFuture<Position> claim = brokers.claim("a", LEASE);
    server.next(ProtocolCodes.OUTBOX_CLAIM).answer(ProtocolCodes.NOT_SUPPORTED);
    assertThatThrownBy(claim::join).hasMessageContainingAll("broker a", "Upgrade the server");
  }

  @Test
  void aKeyStaysWithABrokerThatIsDownAndLeavesABrokerWithoutTheTopic() throws Exception {
    String properties = Wire.properties(Outgoing.to("t", "").orderedBy("c"));
    try (ScriptedServer down = new ScriptedServer()) {
      down.silent(true);
      server.routesTo(Map.of("a", server, "b", down));
      assertThat(brokers.route("t").get().targetOf(properties)).isEqualTo(new Target("b", 1));
    }

    server.routesTo(Map.of("a", server));
    assertThat(new Wire(client).brokers("t")).containsExactly("a");
    assertThat(brokers.route("t").get().targetOf(properties)).isEqualTo(new Target("a", 1));
  }

  @Test
  void wakeUpsDuringARequestShareTheNextRequest() throws Exception {
    for (int i = 0; i < 100; i++) {
      brokers.wake("bank");
    }
    server.next(ProtocolCodes.OUTBOX_WAKE).answer(ProtocolCodes.SUCCESS);
    server.next(ProtocolCodes.OUTBOX_WAKE).answer(ProtocolCodes.SUCCESS);
    CompletableFuture<Position> marker = brokers.claim("a", LEASE);
    answerClaim(2);
    assertThat(marker.get()).isEqualTo(new Position(7, "h", 5, 2, UTF_8.encode("i")));
    assertThat(server.waiting()).isZero();
  }

  private CompletableFuture<AppendResult> append(int messages) {
    Message message = new Message("t", -1, 5, "k\u0001ä\u0002", UTF_8.encode("b"));
    return brokers.append("a", LEASE, 3, UTF_8.encode("i"), Collections.nCopies(messages, message));
  }

  private static void refuse(ScriptedServer.ReceivedRequest request) {
    request.answer(
        ProtocolCodes.SUCCESS,
        HexFormat.of().parseHex("00000001000000000100026e6f"),
        "result",
        "REFUSED");
  }

  private void answerClaim(long lastBatchSequence) throws InterruptedException {
    String fields =
        "result POSITION epoch 7 holder h sequence 5 lastBatchSequence " + lastBatchSequence;
    server.next(30_040).answer(ProtocolCodes.SUCCESS, "i".getBytes(UTF_8), fields.split(" ", -1));
  }
}
