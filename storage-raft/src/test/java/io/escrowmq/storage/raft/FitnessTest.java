package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.storage.raft.library.SyncTimes;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class FitnessTest {

  private static Fitness slow(int syncMs) {
    return new Fitness("", true, syncMs);
  }

  @Test
  void aShardLeavesAMemberThatRefusesMessagesButOnlyForOneThatTakesThem() {
    Fitness full = new Fitness("the disk is full", false, 0);
    assertThat(full.isWorseThan(Fitness.GOOD)).isTrue();
    assertThat(full.isWorseThan(full)).isFalse();
    assertThat(Fitness.GOOD.isWorseThan(full)).isFalse();
  }

  @Test
  void aSlowDiskCountsOnlyIfTheOthersAreMuchFaster() {
    assertThat(slow(800).isWorseThan(slow(20))).isTrue();
    assertThat(slow(800).isWorseThan(slow(700))).isFalse();
    assertThat(slow(40).isWorseThan(slow(1))).isFalse();
    assertThat(slow(800).isWorseThan(Fitness.GOOD)).as("than an unknown one").isFalse();
    assertThat(slow(800).isSteadilyAsGoodAs(slow(20))).isFalse();
  }

  @Test
  void aMemberThatWasFullGetsItsShardsBackOnlyWhenItHasHadRoomForLong() {
    ManualTimeSource clock = new ManualTimeSource();
    Fitness.Watch watch = new Fitness.Watch(new SyncTimes(clock), clock);
    watch.look(Optional.of(new StorageException.Full("no room")));
    assertThat(watch.now().takesMessages()).isFalse();

    watch.look(Optional.empty());
    assertThat(watch.now().takesMessages()).isTrue();
    assertThat(watch.now().isSteadilyAsGoodAs(Fitness.GOOD)).isFalse();

    clock.advance(Duration.ofMinutes(6));
    watch.look(Optional.empty());
    assertThat(watch.now().isSteadilyAsGoodAs(Fitness.GOOD)).isTrue();
  }
}
