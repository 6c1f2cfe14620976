package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest.Action;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse.Status;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The step "book" of the application "hotel" has a checkpoint, and its instance has stopped. */
final class RestoredListenersTest {
  private static final InboxCheckpoint NONE = new InboxCheckpoint(0, 0, 0, "");
  private static final String STEP = "book";

  @AutoClose
  private final RestorableBroker site = new RestorableBroker("site", BrokerSettings.DEFAULT, STEP);

  private InboxCheckpoint checkpoint;
  private InboxCheckpoint handlerCheckpoint = NONE;

  @BeforeEach
  void serveTheStep() {
    checkpoint = exchange("hotel", Action.POLL, NONE).next().orElseThrow();
    exchange("hotel", Action.POLL, checkpoint);
    exchange("hotel", Action.LEAVE, NONE);
  }

  @Test
  void aSecondServiceDoesNotTakeTheStepWhileTheFirstIsStopped() {
    site.restart();

    assertThat(exchange("flight", Action.POLL, NONE).status()).isEqualTo(Status.BEHIND);
    assertThat(exchange("flight", Action.RETURN, NONE).status()).isEqualTo(Status.COPY);
    assertThat(events()).map(RecoveryEvent::kind).containsExactly(RecoveryKind.COPY_REFUSED);
    assertThat(exchange("hotel", Action.POLL, checkpoint).status()).isEqualTo(Status.ACCEPTED);
  }

  @Test
  void aRenamedApplicationKeepsItsStepAndMayThenEmptyItsDatabase() {
    assertThat(exchange("rooms", Action.POLL, checkpoint).status()).isEqualTo(Status.ACCEPTED);
    exchange("rooms", Action.LEAVE, NONE);

    assertThat(exchange("rooms", Action.RETURN, NONE).status()).isEqualTo(Status.ACCEPTED);
  }

  @Test
  void aStoreOfAnEarlierReleaseLearnsTheApplicationFromTheNextMember() {
    site.wipe();
    InboxCheckpoint first = exchange("", Action.POLL, NONE).next().orElseThrow();
    exchange("", Action.POLL, first);
    exchange("", Action.LEAVE, NONE);

    assertThat(exchange("hotel", Action.POLL, first).status()).isEqualTo(Status.ACCEPTED);
    exchange("hotel", Action.LEAVE, NONE);

    assertThat(exchange("flight", Action.RETURN, NONE).status()).isEqualTo(Status.COPY);
  }

  @Test
  void aBackupThatIsOlderThanTheInboxPausesTheGroupOnce() {
    restoreAfter(Duration.ofDays(5));

    assertThat(isPaused()).isTrue();
    assertThat(events().getFirst().unrepaired())
        .map(UnrepairedPeriod::subject)
        .containsExactly("group " + STEP);

    BrokerAdmin.of(site.broker).groups().setPaused(STEP, false);
    site.restart();
    assertThat(isPaused()).isFalse();
  }

  @Test
  void aRecentBackupPausesNoGroup() {
    restoreAfter(Duration.ofDays(2));

    assertThat(isPaused()).isFalse();
  }

  @Test
  void aFailoverOfAQuietShardPausesNoGroup() {
    stayQuiet();

    restoreAfter(Duration.ofSeconds(1));

    assertThat(isPaused()).isFalse();
  }

  @Test
  void anOldBackupOfAQuietShardPausesTheGroup() {
    stayQuiet();

    restoreAfter(Duration.ofDays(5));

    assertThat(isPaused()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {STEP + "-dead-letters", "refunds"})
  void aRestorePausesAGroupWhoseHandlerHasAnotherInbox(String handler) {
    joinAsHandler(handler, true);
    joinAsHandler(handler, false);

    restoreAfter(Duration.ofSeconds(1));

    assertThat(isPaused()).isTrue();
    site.scheduler.advance(Duration.ofSeconds(2));
    assertThat(events().getFirst().unrepaired())
        .map(UnrepairedPeriod::subject)
        .containsExactly("dead letters of group " + STEP);

    BrokerAdmin.of(site.broker).groups().setPaused(STEP, false);
    site.restart();
    assertThat(isPaused()).isFalse();
  }

  @Test
  void aHandlerThatSharesTheInboxPausesNoGroup() {
    joinAsHandler(STEP + "-dead-letters", true);

    restoreAfter(Duration.ofSeconds(1));

    assertThat(isPaused()).isFalse();
  }

  /** The handler has an offset, but has not received a letter. */
  private void joinAsHandler(String handler, boolean sharesInbox) {
    QueueId letters = new QueueId("%DLQ%" + STEP, 0);
    site.topic(letters.topic(), 1);
    for (Action action : List.of(Action.POLL, Action.POLL, Action.LEAVE)) {
      var request =
          new CheckpointRequest(
              handler,
              Set.of(letters.topic()),
              "a",
              "",
              "db",
              "instance-" + sharesInbox,
              action,
              handlerCheckpoint,
              false,
              0,
              "",
              CheckpointRequest.NO_REBUILDS,
              sharesInbox);
      CheckpointResponse response = site.broker.offsets().checkpoint(request);
      handlerCheckpoint =
          handlerCheckpoint.equals(NONE) ? response.next().orElseThrow() : handlerCheckpoint;
    }
    site.broker.offsets().commit(handler, letters, 0);
  }

  /** The shard runs for five days without a message or a checkpoint. */
  private void stayQuiet() {
    site.time.advance(Duration.ofDays(5));
    site.restart();
    site.scheduler.advance(Duration.ofMinutes(80));
  }

  private void restoreAfter(Duration age) {
    Storage backup = site.backup();
    site.time.advance(age);
    site.restore(backup);
  }

  private boolean isPaused() {
    return BrokerAdmin.of(site.broker).groups().status(STEP).pausedAt().isPresent();
  }

  private List<RecoveryEvent> events() {
    return site.broker.recovery().events().list();
  }

  private CheckpointResponse exchange(String application, Action action, InboxCheckpoint stored) {
    return site.broker
        .offsets()
        .checkpoint(
            new CheckpointRequest(
                STEP,
                Set.of(STEP),
                "a",
                "",
                "db",
                "instance-" + application,
                action,
                stored,
                false,
                0,
                application,
                CheckpointRequest.NO_REBUILDS));
  }
}
