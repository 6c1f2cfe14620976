package io.escrowmq.protocol.grpc;

import static io.escrowmq.protocol.grpc.WireClient.bodies;
import static io.escrowmq.protocol.grpc.WireClient.named;
import static io.escrowmq.protocol.grpc.WireClient.producing;
import static io.escrowmq.protocol.grpc.v2.TransactionResolution.COMMIT;
import static io.escrowmq.protocol.grpc.v2.TransactionResolution.ROLLBACK;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.EndTransactionRequest;
import io.escrowmq.protocol.grpc.v2.Message;
import io.escrowmq.protocol.grpc.v2.MessageType;
import io.escrowmq.protocol.grpc.v2.TelemetryCommand;
import io.escrowmq.protocol.grpc.v2.TransactionResolution;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.UndecidedCount;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import org.junit.jupiter.api.Test;

/** Two services send transactions to one topic, and one of them is restarted. */
final class SharedTopicIT {

  @Test
  void onlyTheSendersUserGetsCheckBacks() throws Exception {
    SecuredBroker secured = new SecuredBroker();
    secured.user("cards", "Topic:t", "Pub");
    secured.user("loans", "Topic:t", "Pub");
    try (GrpcFixture _ = secured.fixture().topic("t", 1);
        WireClient cards = secured.client("cards", "secret-of-cards", "a");
        WireClient loans = secured.client("loans", "secret-of-loans", "b");
        WireClient restarted = secured.client("cards", "secret-of-cards", "c")) {
      WireClient.Stream toLoans = loans.telemetry(producing("t"));
      toLoans.next();
      String orphan = begin(cards);
      String marker = begin(loans);

      assertThat(nextCheckBack(toLoans)).isEqualTo(marker);
      assertThat(end(loans, orphan, ROLLBACK)).isEqualTo(Code.PRECONDITION_FAILED);
      assertThat(end(loans, marker, ROLLBACK)).isEqualTo(Code.OK);
      assertThat(nextCheckBack(restarted.telemetry(producing("t")))).isEqualTo(orphan);
      assertThat(end(restarted, orphan, ROLLBACK))
          .as("another service may share the user")
          .isEqualTo(Code.PRECONDITION_FAILED);
      assertThat(end(restarted, orphan, COMMIT)).isEqualTo(Code.OK);
    }
  }

  @Test
  void withoutUsersAnotherClientsRollbackLeavesTheTransactionOpen() throws Exception {
    try (GrpcFixture fixture = GrpcFixture.withDefaults().topic("t", 1);
        WireClient cards = fixture.client("a");
        WireClient loans = fixture.client("b");
        WireClient restarted = fixture.client("c")) {
      String orphan = begin(cards);

      assertThat(nextCheckBack(loans.telemetry(producing("t")))).isEqualTo(orphan);
      assertThat(orphaned(fixture)).isZero();
      assertThat(end(loans, orphan, ROLLBACK)).isEqualTo(Code.PRECONDITION_FAILED);
      assertThat(orphaned(fixture)).as("the source of the finding").isOne();
      assertThat(end(restarted, orphan, COMMIT)).isEqualTo(Code.OK);
      assertThat(bodies(loans.receive(loans.receiving("g", "t")))).containsExactly("paid");
    }
  }

  private static long orphaned(GrpcFixture fixture) {
    return fixture
        .broker
        .operations()
        .transactionAdmin()
        .counts(TransactionEntry.State.HELD)
        .stream()
        .mapToLong(UndecidedCount::orphaned)
        .sum();
  }

  private static String begin(WireClient client) {
    Message.Builder message = client.message("t", "paid");
    message
        .getSystemPropertiesBuilder()
        .setMessageType(MessageType.TRANSACTION)
        .setOrphanedTransactionRecoveryDuration(ProtobufTimes.duration(1000));
    return client.send(message).getEntries(0).getTransactionId();
  }

  private static String nextCheckBack(WireClient.Stream stream) throws InterruptedException {
    TelemetryCommand command = stream.next();
    return command.hasSettings()
        ? nextCheckBack(stream)
        : command.getRecoverOrphanedTransactionCommand().getTransactionId();
  }

  private static Code end(WireClient client, String transaction, TransactionResolution decision) {
    EndTransactionRequest request =
        EndTransactionRequest.newBuilder()
            .setTopic(named("t"))
            .setTransactionId(transaction)
            .setResolution(decision)
            .build();
    return client.calls().endTransaction(request).getStatus().getCode();
  }
}
