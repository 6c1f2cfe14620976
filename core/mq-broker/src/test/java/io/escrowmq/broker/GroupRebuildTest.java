package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.checkpoints.GroupRebuilds;
import io.escrowmq.broker.checkpoints.GroupRebuilds.StoredHistory;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest.Action;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse.Status;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** The broker's part of a rebuild, on a durable and on a disposable store. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
final class GroupRebuildTest {

  private static final String GROUP = "view";
  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final Duration SILENCE = Duration.ofSeconds(10);

  private final BrokerFixture fixture;

  GroupRebuildTest(boolean disposable) {
    fixture = BrokerFixture.start(BrokerSettings.DEFAULT.withDisposable(disposable));
  }

  @BeforeEach
  void readTwoMessages() {
    fixture.topic(QUEUE.topic(), 1);
    fixture.send(QUEUE.topic(), "first");
    fixture.send(QUEUE.topic(), "second");
    moveTo(2);
    fixture.pass(SILENCE);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void theDataIsClearedOnlyAfterAllInstancesHaveStoppedAndTheGroupIsResetOnce() {
    send("ann", Action.POLL, 0);
    send("bob", Action.POLL, 0);
    long id = start();

    assertThat(send("ann", Action.POLL, 0)).isEqualTo(Status.REBUILD);
    assertThat(send("ann", Action.AWAIT_REBUILD, id)).isEqualTo(Status.WAIT);
    assertThat(send("bob", Action.AWAIT_REBUILD, id)).isEqualTo(Status.ACCEPTED);
    assertThat(offset()).isEqualTo(2);
    send("bob", Action.FINISH_REBUILD, id);
    assertThat(offset()).isZero();

    moveTo(1);
    assertThat(send("ann", Action.AWAIT_REBUILD, id)).isEqualTo(Status.ACCEPTED);
    send("ann", Action.FINISH_REBUILD, id);
    rebuilds().start(GROUP, id);
    assertThat(offset()).isOne();
    assertThat(send("ann", Action.POLL, 0)).isEqualTo(Status.ACCEPTED);
  }

  @Test
  void aRebuildIncludesAMessageWhoseDeadLetterAHandlerHasConsumed() {
    PopFixture member = new PopFixture(fixture, GROUP, QUEUE.topic());
    PopFixture handler = new PopFixture(fixture, GROUP + "-dead-letters", "%DLQ%" + GROUP);
    fixture.send(QUEUE.topic(), "failed");
    BrokerFixture.get(
        member.door().leases().giveUp(GROUP, member.pop(1, 1_000).getFirst().delivery()));
    handler.ack(handler.pop(1, 1_000).getFirst());
    send("ann", Action.POLL, 0);

    send("ann", Action.FINISH_REBUILD, start());

    assertThat(PopFixture.bodies(member.pop(9, 1_000)))
        .containsExactly("first", "second", "failed");
  }

  @Test
  void aRebuildSurvivesTheDeathOfTheServerAndOfAnInstance() {
    send("ann", Action.POLL, 0);
    long id = start();
    fixture.restart();

    assertThat(rebuilds().preview(GROUP)).matches(it -> it.pending() && it.id() == id);
    assertThat(send("bob", Action.AWAIT_REBUILD, id)).isEqualTo(Status.WAIT);
    fixture.pass(SILENCE);
    assertThat(send("ann", Action.POLL, 0)).isEqualTo(Status.REBUILD);
    assertThat(send("bob", Action.AWAIT_REBUILD, id)).isEqualTo(Status.WAIT);
    fixture.pass(SILENCE);
    assertThat(send("bob", Action.AWAIT_REBUILD, id)).isEqualTo(Status.ACCEPTED);
  }

  @Test
  void onlyAnOperatorStartsARebuildAndOnlyOneAtATime() {
    assertThat(send("ann", Action.AWAIT_REBUILD, 7)).isEqualTo(Status.WAIT);
    assertThat(send("ann", Action.FINISH_REBUILD, 7)).isEqualTo(Status.WAIT);
    assertThat(offset()).isEqualTo(2);
    assertThatThrownBy(() -> rebuilds().start(GROUP, Long.MAX_VALUE))
        .hasMessageContaining("next rebuild");

    long id = start();

    assertThatThrownBy(() -> rebuilds().start(GROUP, id + 1)).hasMessageContaining("next rebuild");
  }

  @Test
  void everyInstanceMustBeAbleToClearItsData() {
    assertThatThrownBy(this::start).hasMessageContaining("no instance is running");
    send("ann", Action.POLL, 0);
    send("old", Action.POLL, CheckpointRequest.NO_REBUILDS);
    assertThatThrownBy(this::start).hasMessageContaining("cannot clear its data");

    send("old", Action.LEAVE, CheckpointRequest.NO_REBUILDS);
    start();

    assertThatThrownBy(() -> send("old", Action.POLL, CheckpointRequest.NO_REBUILDS))
        .hasMessageContaining("waits for a rebuild");
  }

  @Test
  void thePreviewNamesThePeriodThatIsNoLongerStored() {
    send("ann", Action.POLL, 0);
    assertThat(rebuilds().preview(GROUP).topics())
        .containsExactly(new StoredHistory(QUEUE.topic(), 2, 0, 0));

    fixture.broker.topics().delete(QUEUE.topic());
    fixture.topic(QUEUE.topic(), 1);
    fixture.send(QUEUE.topic(), "third");
    long storedMs = fixture.messages(QUEUE).getFirst().storeTimeMs();
    fixture.pass(Duration.ofSeconds(1));

    assertThat(rebuilds().preview(GROUP).topics())
        .containsExactly(new StoredHistory(QUEUE.topic(), 1, 2, storedMs));
  }

  private GroupRebuilds rebuilds() {
    return BrokerAdmin.of(fixture.broker).rebuilds();
  }

  private long start() {
    long id = rebuilds().preview(GROUP).id();
    rebuilds().start(GROUP, id);
    return id;
  }

  private void moveTo(long offset) {
    fixture.broker.operations().groups().progress().move(GROUP, Map.of(QUEUE, offset));
  }

  private long offset() {
    return fixture.broker.operations().groups().progress().of(GROUP).get(QUEUE);
  }

  private Status send(String member, Action action, long rebuildId) {
    InboxCheckpoint none = new InboxCheckpoint(0, 0, 0, "");
    return fixture
        .broker
        .offsets()
        .checkpoint(
            new CheckpointRequest(
                GROUP,
                Set.of(QUEUE.topic()),
                "a",
                "",
                "db",
                member,
                action,
                none,
                false,
                0,
                "",
                rebuildId))
        .status();
  }
}
