package io.escrowmq.storage.raft.library;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class IsolationTrackerTest {

  private static final Duration ELECTION = Duration.ofSeconds(1);

  private final ManualTimeSource clock = new ManualTimeSource();
  private final IsolationTracker isolationTracker = new IsolationTracker(clock);

  private boolean justBack() {
    return isolationTracker.isInGracePeriod(ELECTION, 2);
  }

  private void hearAfter(long ms) {
    clock.advanceMs(ms);
    isolationTracker.onContact(ELECTION);
  }

  @Test
  void whoWasCutOffLeavesItsLeaderAMomentToReachIt() {
    hearAfter(0);
    hearAfter(200);
    assertThat(justBack()).isFalse();

    hearAfter(14_000);
    assertThat(justBack()).isTrue();
    hearAfter(500);
    assertThat(justBack()).isTrue();
    hearAfter(1_600);
    assertThat(justBack()).isFalse();
  }

  @Test
  void neitherTheFirstWordNorALateOneEndsAnIsolation() {
    hearAfter(60_000);
    assertThat(justBack()).isFalse();
    hearAfter(1_500);
    assertThat(justBack()).isFalse();
  }

  /** A leader receives no requests, so its silence does not indicate a partition. */
  @Test
  void whoHasJustLedWasNotCutOff() {
    hearAfter(0);
    clock.advanceMs(60_000);
    isolationTracker.onLeaderKnown();
    hearAfter(1_000);
    assertThat(justBack()).isFalse();
  }

  /**
   * The two remaining members of three have slow disks, and exchange a request only every nine
   * seconds.
   */
  @Test
  void membersWithoutALeaderElectOneHoweverRarelyTheyAsk() {
    hearAfter(0);
    hearAfter(9_000);
    assertThat(justBack()).isTrue();
    hearAfter(9_000);
    assertThat(justBack()).isFalse();

    isolationTracker.onLeaderKnown();
    hearAfter(9_000);
    assertThat(justBack()).as("the next one has its moment, too").isTrue();
  }

  @Test
  void thereIsNoLeaderIfAllOthersWantToBeElected() {
    hearAfter(0);
    hearAfter(14_000);
    isolationTracker.onVoteRequest("b");
    assertThat(justBack()).isTrue();
    isolationTracker.onVoteRequest("c");
    assertThat(justBack()).isFalse();
  }

  /**
   * The time without a leader widens the random election delay. It does not count while a member is
   * isolated, because split votes cannot occur then.
   */
  @Test
  void timeWithoutALeaderCountsFromWhenMembersHearEachOther() {
    assertThat(leaderlessAfter(60_000)).isZero();
    isolationTracker.onContact(ELECTION);
    assertThat(leaderlessAfter(500)).isEqualTo(500);
    isolationTracker.onLeaderKnown();
    assertThat(leaderlessAfter(14_000)).as("cut off").isZero();
    isolationTracker.onContact(ELECTION);
    assertThat(leaderlessAfter(700)).isEqualTo(700);
    assertThat(leaderlessAfter(9_000)).as("others that ask rarely").isEqualTo(9_700);
    isolationTracker.onContact(ELECTION);
    assertThat(leaderlessAfter(300)).isEqualTo(10_000);
  }

  private long leaderlessAfter(long ms) {
    clock.advanceMs(ms);
    return isolationTracker.leaderless(ELECTION).toMillis();
  }
}
