package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.PopFixture.Got;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.offsets.WaitingKeySummary;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.operating.GroupStatus;
import io.escrowmq.broker.operating.QueueStatus;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The lag, resets and pauses of groups that pop or pull. */
final class GroupAdminTest {

  private static final String GROUP = "readers";
  private static final QueueId QUEUE = new QueueId("t", 0);
  private static final long MINUTE = 60_000;

  private final BrokerFixture fixture = BrokerFixture.withDefaults();
  private final PopFixture popper = new PopFixture(fixture, GROUP, "t");
  private final FakeConnection puller = new FakeConnection("puller");

  @BeforeEach
  void start() {
    fixture.topic("t", 1);
    IntStream.range(0, 5).forEach(it -> fixture.send("t", "m" + it));
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void lagAndPreviewLeaveOutAcknowledgedGaps() {
    popper.ackAll(popper.pop(4, MINUTE).subList(1, 3));
    fixture.restart();
    assertThat(queue()).extracting(QueueStatus::lag, QueueStatus::inFlight).containsExactly(3L, 2L);
    assertThat(admin().previewReset(GROUP, Map.of(QUEUE, 2L)))
        .containsExactly(new GroupAdmin.ResetEffect(QUEUE, 0, 2, 1, 1, 0));
    assertThatThrownBy(() -> admin().previewReset(GROUP, Map.of(QUEUE, 6L)))
        .hasMessageContaining("no offset 6");
  }

  @Test
  void aResetToTheCommittedOffsetRedeliversAndIgnoresOldReceipts() {
    List<Got> before = popper.pop(5, MINUTE);
    popper.ackAll(before.subList(1, 5));
    fixture.restart();
    reset(0);
    fixture.restart();
    assertThat(popper.ack(before.getFirst())).isEqualTo(Delivery.Outcome.UNKNOWN);
    assertThat(popper.pop(9, MINUTE)).extracting(Got::reconsumeTimes).hasSize(5).containsOnly(0);
    assertThat(popper.ack(before.getFirst())).isEqualTo(Delivery.Outcome.STALE);
  }

  @Test
  void aFailedMessageBlocksAnOrderedPopUntilAResetSkipsIt() {
    Got first = popper.ordered("").pop(1, MINUTE).getFirst();
    assertThat(queue().blocker()).isEmpty();
    get(popper.door().reportFailure(GROUP, first.delivery(), MINUTE, ConsumerFailure.UNKNOWN));
    assertThat(queue().blocker()).contains(new QueueStatus.Blocker(0, 1));
    assertThat(admin().status(GROUP))
        .matches(GroupStatus::active)
        .returns(1L, GroupStatus::retrying);
    CompletionStage<List<Got>> waiting = popper.wait(1, MINUTE, MINUTE);
    reset(1);
    assertThat(PopFixture.bodies(get(waiting))).containsExactly("m1");
  }

  @Test
  void aLockedQueueWithoutProgressIsBlocked() {
    join(puller, Heartbeat.MessageModel.CLUSTERING);
    fixture.broker.consuming().lock(GROUP, "puller", List.of(QUEUE));
    assertThat(BrokerFixture.bodies(get(pull(puller, 0, 0)))).hasSize(5);
    fixture.pass(Duration.ofSeconds(20));
    assertThat(commit(2)).isEqualTo(2);
    fixture.pass(Duration.ofSeconds(20));
    assertThat(queue().blocker()).isEmpty();
    fixture.pass(Duration.ofSeconds(11));
    assertThat(queue())
        .isEqualTo(
            new QueueStatus(
                QUEUE,
                new QueueBounds(0, 5),
                2,
                3,
                3,
                0,
                Optional.of("puller"),
                Optional.of(new QueueStatus.Blocker(2, 0)),
                WaitingKeySummary.NONE));
  }

  @Test
  void aPushConsumerThatMissesTheNotificationCannotUndoAReset() {
    join(puller, Heartbeat.MessageModel.CLUSTERING);
    CompletionStage<PullAnswer> waiting = pull(puller, 5, MINUTE);
    reset(1);
    fixture.pass(Duration.ofSeconds(1));
    assertThat(get(waiting).status()).isEqualTo(PullAnswer.Status.NOTHING_NEW);
    assertThat(commit(5)).isOne();
    fixture.restart();
    assertThat(commit(5)).isOne();
    assertRedirected(puller, 5, 1);
    assertThat(commit(5)).isOne();
    assertThat(BrokerFixture.bodies(get(pull(puller, 1, 0)))).hasSize(4);
    assertThat(commit(0)).isOne();
    assertThat(commit(5)).isEqualTo(5);
  }

  @Test
  void aConsumerCanSeekAfterAResetAndAToolCanCommit() {
    reset(4);
    assertThat(commit(3)).isEqualTo(3);
    reset(4);
    assertRedirected(puller, 0, 4);
    assertThat(BrokerFixture.bodies(get(pull(puller, 0, 0)))).hasSize(5);
    assertThat(commit(2)).isEqualTo(2);
  }

  @Test
  void everyBroadcastingMemberIsRedirected() {
    List<FakeConnection> members = List.of(puller, new FakeConnection("other"));
    members.forEach(it -> join(it, Heartbeat.MessageModel.BROADCASTING));
    reset(0);
    for (FakeConnection member : members) {
      assertRedirected(member, 5, 0);
      assertThat(BrokerFixture.bodies(get(pull(member, 0, 0)))).hasSize(5);
    }
  }

  /** The official push consumer commits the corrected offset, and continues at the stored one. */
  @Test
  void aConsumerContinuesIfTheOffsetOfAResetIsOutsideTheQueue() {
    join(puller, Heartbeat.MessageModel.CLUSTERING);
    reset(0);
    get(fixture.storage.write(WriteBatch.of(new Mutation.Trim(QUEUE, 3))));
    assertRedirected(puller, 0, 3);
    assertThat(commit(3)).isEqualTo(3);
    reset(9);
    assertRedirected(puller, 9, 5);
    assertThat(commit(5)).isEqualTo(5);
  }

  @ParameterizedTest
  @EnumSource
  void aConsumerThatNeverCommitsObeysAResetOnlyOnce(Heartbeat.MessageModel model) {
    join(puller, model);
    reset(0);
    assertThat(read(puller, 5)).isEqualTo(PullAnswer.Status.OFFSET_MOVED);
    assertThat(read(puller, 0)).isEqualTo(PullAnswer.Status.FOUND);
    assertThat(read(puller, 5)).isEqualTo(PullAnswer.Status.NOTHING_NEW);
    assertThat(read(new FakeConnection("reconnected"), 5)).isEqualTo(PullAnswer.Status.NOTHING_NEW);
    fixture.restart();
    assertThat(read(puller, 5)).isEqualTo(PullAnswer.Status.NOTHING_NEW);
  }

  @Test
  void aPauseOutlastsRestartsAndNewSettingsAndUsesNoAttempts() {
    Got first = popper.pop(1, MINUTE).getFirst();
    admin().setPaused(GROUP, true);
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of(GROUP, 0));
    fixture.restart();
    assertThat(popper.ack(first)).isEqualTo(Delivery.Outcome.DONE);
    assertThat(popper.pop(9, MINUTE)).isEmpty();
    fixture.pass(Duration.ofMinutes(5));
    CompletionStage<List<Got>> pop = popper.wait(9, MINUTE, MINUTE);
    CompletionStage<PullAnswer> pull = pull(puller, 1, MINUTE);
    fixture.send("t", "m5");
    assertThat(pop).isNotDone();
    assertThat(pull).isNotDone();
    admin().setPaused(GROUP, false);
    assertThat(get(pop)).extracting(Got::reconsumeTimes).hasSize(5).containsOnly(0);
    assertThat(BrokerFixture.bodies(get(pull))).hasSize(5);
  }

  @Test
  void aResetAndAPauseHaveTheseRows() {
    join(puller, Heartbeat.MessageModel.CLUSTERING);
    reset(3);
    admin().setPaused(GROUP, true);
    assertThat(row("offsets", "readers@t@0")).contains("000000000000000301");
    assertThat(row("paused-groups", GROUP)).contains("%016x".formatted(fixture.time.nowMs()));
    fixture.broker.operations().groups().delete(GROUP, true);
    assertThat(row("paused-groups", GROUP)).isEmpty();
  }

  private Optional<String> row(String table, String key) {
    return fixture
        .storage
        .tables()
        .get(table, Bytes.utf8(key))
        .map(it -> HexFormat.of().formatHex(it.value().toArray()));
  }

  private void assertRedirected(FakeConnection client, long from, long to) {
    assertThat(get(pull(client, from, 0)))
        .returns(PullAnswer.Status.OFFSET_MOVED, PullAnswer::status)
        .returns(to, PullAnswer::nextOffset);
  }

  private void join(FakeConnection client, Heartbeat.MessageModel model) {
    var consumer =
        new Heartbeat.Consumer(
            GROUP,
            Heartbeat.ConsumeType.PASSIVELY,
            model,
            Heartbeat.ConsumeFrom.FIRST_OFFSET,
            Set.of(everything()));
    fixture
        .broker
        .groups()
        .heartbeat(client, new Heartbeat(client.id(), Set.of(), List.of(consumer)));
  }

  /** Pulls, and commits the pull's offset. */
  private CompletionStage<PullAnswer> pull(FakeConnection client, long offset, long waitMs) {
    return pull(client, offset, waitMs, OptionalLong.of(offset));
  }

  private CompletionStage<PullAnswer> pull(
      FakeConnection client, long offset, long waitMs, OptionalLong commit) {
    return fixture.pull(
        new PullRequest(
            client,
            client.id(),
            GROUP,
            QUEUE,
            offset,
            32,
            Integer.MAX_VALUE,
            commit,
            waitMs,
            Optional.of(everything()),
            0));
  }

  /** Pulls without a commit. */
  private PullAnswer.Status read(FakeConnection client, long offset) {
    return get(pull(client, offset, 0, OptionalLong.empty())).status();
  }

  private static Subscription everything() {
    return new Subscription("t", Subscription.TAG, Subscription.ALL, 0);
  }

  /** Commits, and returns the offset that is stored afterwards. */
  private long commit(long offset) {
    fixture.broker.offsets().commit(GROUP, QUEUE, offset);
    return queue().offset();
  }

  private void reset(long offset) {
    fixture.broker.operations().groups().progress().move(GROUP, Map.of(QUEUE, offset));
  }

  private QueueStatus queue() {
    return admin().status(GROUP).queues().getFirst();
  }

  private GroupAdmin admin() {
    return BrokerAdmin.of(fixture.broker).groups();
  }
}
