package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.incarnations.StoreIds;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest.Action;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxStatus;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The kind of a store, and the checks that a disposable store omits. */
final class DisposableStoreTest {
  private static final InboxCheckpoint NONE = new InboxCheckpoint(0, 0, 0, "");

  @AutoClose
  private final BrokerFixture fixture =
      BrokerFixture.start(BrokerSettings.DEFAULT.withDisposable(true));

  @Test
  void theClustersIdShowsTheKindAndSurvivesARestart() {
    String id = clusterId(fixture);
    fixture.restart();

    assertThat(clusterId(fixture)).isEqualTo(id).matches("dedededede[0-9a-f]{6}");
  }

  @Test
  void aStoreNeverChangesItsKind() {
    try (BrokerFixture durable = BrokerFixture.withDefaults()) {
      String id = clusterId(durable);
      assertThatThrownBy(() -> StoreIds.requireKind(durable.storage, true))
          .hasMessageContaining("the store is durable");
      durable.restart();
      assertThat(clusterId(durable)).isEqualTo(id).doesNotStartWith("dedededede");
    }
    assertThatThrownBy(() -> StoreIds.requireKind(fixture.storage, false))
        .hasMessageContaining("the store is disposable");
  }

  @Test
  void aSecondDatabaseOfAGroupIsNeitherACopyNorARestore() {
    fixture.topic("payments", 1);
    InboxCheckpoint first = exchange("ann", Action.POLL, NONE).next().orElseThrow();
    InboxCheckpoint second = exchange("ann", Action.WRITE, first).next().orElseThrow();
    assertThat(exchange("ann", Action.POLL, second).next()).isEmpty();

    assertThat(exchange("bob", Action.POLL, NONE).next()).isPresent();
    assertThat(exchange("carl", Action.POLL, first).epoch()).isZero();
    assertThat(exchange("ann", Action.POLL, second).epoch()).isZero();
    assertThat(fixture.broker.recovery().events().list()).isEmpty();
  }

  @Test
  void aRecoveryEventIsListedButNotReported() {
    RecoveryId _ = fixture.broker.recovery().open(RecoveryKind.BROKER_REWOUND, "", "wipe", 0, 1);

    assertThat(fixture.broker.recovery().events().list()).hasSize(1);
    assertThat(fixture.broker.recovery().events().reportedHere()).isEmpty();
  }

  @Test
  void anOutboxIsListedOnlyWhileItsRelayReports() {
    OutboxLease lease = new OutboxLease("bank", 1, "a");
    get(fixture.broker.outboxes().claim(lease));
    fixture.pass(OutboxStatus.SILENCE_TIMEOUT);
    assertThat(fixture.broker.outboxes().admin().list()).isEmpty();

    get(fixture.broker.outboxes().report(lease, new OutboxReport("bank", 0, 0, 0, "")));
    assertThat(fixture.broker.outboxes().admin().list()).hasSize(1);
  }

  private CheckpointResponse exchange(String member, Action action, InboxCheckpoint checkpoint) {
    CheckpointResponse response =
        fixture
            .broker
            .offsets()
            .checkpoint(
                new CheckpointRequest(
                    "credits",
                    Set.of("payments"),
                    "a",
                    "",
                    "db",
                    member,
                    action,
                    checkpoint,
                    false,
                    0,
                    "",
                    CheckpointRequest.NO_REBUILDS));
    assertThat(response.status()).isEqualTo(CheckpointResponse.Status.ACCEPTED);
    return response;
  }

  private static String clusterId(BrokerFixture of) {
    return of.broker.offsets().positions().identity().clusterId();
  }
}
