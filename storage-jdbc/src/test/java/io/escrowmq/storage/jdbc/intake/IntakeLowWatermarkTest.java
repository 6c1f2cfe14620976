package io.escrowmq.storage.jdbc.intake;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.IntakeRow;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Verifies which intake rows a poll may skip. */
final class IntakeLowWatermarkTest {

  private final IntakeLowWatermark floor = new IntakeLowWatermark(0);
  private long nowNs;

  /** Simulates a poll after the given time, while the given transactions are inserting. */
  private void look(Duration later, Set<String> writers, long... ids) {
    nowNs += later.toNanos();
    if (floor.beginPoll(nowNs)) {
      floor.onWriters(writers);
    }
    floor.endPoll(
        LongStream.of(ids)
            .filter(id -> id > floor.number())
            .mapToObj(id -> new IntakeRow(id, "t", "", 0, 0, Map.of(), ByteBuffer.allocate(0), ""))
            .toList());
  }

  @Test
  void whoeverWroteWhenAnIdWasGivenMayHaveALowerOne() {
    Duration moment = Duration.ofMillis(100);
    look(moment, Set.of(), 5, 6);
    look(moment, Set.of("3/1"));
    look(moment, Set.of("3/1", "4/1"));
    assertThat(floor.number()).as("3/1 may have the id 4").isLessThan(4);

    look(moment, Set.of("4/1"), 4);
    assertThat(floor.number()).as("4 is still there").isEqualTo(3);

    look(moment, Set.of("4/1"));
    assertThat(floor.number()).isEqualTo(6);
  }

  @Test
  void idsThatBeginAnewAreFoundByTheLookAtEverything() {
    Duration moment = Duration.ofMillis(100);
    look(moment, Set.of(), 100);
    look(moment, Set.of());
    look(moment, Set.of());
    assertThat(floor.number()).isEqualTo(100);

    look(moment, Set.of(), 1);
    assertThat(floor.number()).as("nobody sees it yet").isEqualTo(100);

    look(Duration.ofMinutes(1), Set.of(), 1, 2);
    look(moment, Set.of());
    assertThat(floor.number()).as("3 is seen at once").isLessThan(3);
  }
}
