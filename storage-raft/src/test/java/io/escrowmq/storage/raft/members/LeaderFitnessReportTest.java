package io.escrowmq.storage.raft.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.storage.raft.library.SyncLatencyTracker;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class LeaderFitnessReportTest {

  private static LeaderFitnessReport slow(int syncMs) {
    return new LeaderFitnessReport("", true, syncMs);
  }

  @Test
  void aShardLeavesAMemberThatRefusesMessagesButOnlyForOneThatTakesThem() {
    LeaderFitnessReport full = new LeaderFitnessReport("the disk is full", false, 0);
    assertThat(full.isWorseThan(LeaderFitnessReport.GOOD)).isTrue();
    assertThat(full.isWorseThan(full)).isFalse();
    assertThat(LeaderFitnessReport.GOOD.isWorseThan(full)).isFalse();
  }

  @Test
  void aSlowDiskCountsOnlyIfTheOthersAreMuchFaster() {
    assertThat(slow(800).isWorseThan(slow(20))).isTrue();
    assertThat(slow(800).isWorseThan(slow(700))).isFalse();
    assertThat(slow(40).isWorseThan(slow(1))).isFalse();
    assertThat(slow(800).isWorseThan(LeaderFitnessReport.GOOD)).as("than an unknown one").isFalse();
    assertThat(slow(800).isSteadilyAsGoodAs(slow(20))).isFalse();
  }

  @Test
  void aMemberThatWasFullGetsItsShardsBackOnlyWhenItHasHadRoomForLong() {
    ManualTimeSource clock = new ManualTimeSource();
    LeaderFitnessReport.Monitor monitor =
        new LeaderFitnessReport.Monitor(new SyncLatencyTracker(clock), clock);
    monitor.update(Optional.of(new StorageException.Full("no room")));
    assertThat(monitor.current().acceptsMessages()).isFalse();

    monitor.update(Optional.empty());
    assertThat(monitor.current().acceptsMessages()).isTrue();
    assertThat(monitor.current().isSteadilyAsGoodAs(LeaderFitnessReport.GOOD)).isFalse();

    clock.advance(Duration.ofMinutes(6));
    monitor.update(Optional.empty());
    assertThat(monitor.current().isSteadilyAsGoodAs(LeaderFitnessReport.GOOD)).isTrue();
  }
}
