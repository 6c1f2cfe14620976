package io.escrowmq.database.store.writing;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.HoldKind;
import org.junit.jupiter.api.Test;

/** Verifies that a lower bound rises over empty time ranges, but never past a hold. */
class DueTimeLowerBoundsTest {

  private final DueTimeLowerBounds floors = new DueTimeLowerBounds();
  private final DueTimeLowerBounds.LowerBound lowerBound = floors.of(HoldKind.DELAY);

  @Test
  void aLookRaisesToWhatItFound() {
    assertThat(lowerBound.begin().fromMs()).isEqualTo(Long.MIN_VALUE);
    lowerBound.end(new DueTimeLowerBounds.DueScan(Long.MIN_VALUE, true), 500);
    assertThat(from()).isEqualTo(500);
    assertThat(floors.of(HoldKind.TRANSACTION).begin().fromMs()).isEqualTo(Long.MIN_VALUE);
  }

  @Test
  void aHoldThatComesLowersIt() {
    raise(500);
    floors.lower(HoldKind.DELAY, 300);
    assertThat(from()).isEqualTo(300);
    raise(600);
    assertThat(from()).isEqualTo(600);
    floors.reset();
    assertThat(from()).isEqualTo(Long.MIN_VALUE);
  }

  @Test
  void aHoldThatComesDuringALookIsNotSteppedOver() {
    DueTimeLowerBounds.DueScan dueScan = lowerBound.begin();
    floors.lower(HoldKind.DELAY, 300);
    lowerBound.end(dueScan, 500);
    assertThat(from()).isEqualTo(300);
  }

  @Test
  void ofTwoLooksAtATimeTheFirstCounts() {
    DueTimeLowerBounds.DueScan first = lowerBound.begin();
    floors.lower(HoldKind.DELAY, 300);
    DueTimeLowerBounds.DueScan second = lowerBound.begin();
    lowerBound.end(second, 900);
    assertThat(second.raises()).isFalse();
    lowerBound.end(first, 500);
    assertThat(from()).isEqualTo(300);
  }

  @Test
  void aLookThatFailedOrFoundLessRaisesNothing() {
    raise(500);
    DueTimeLowerBounds.DueScan dueScan = lowerBound.begin();
    lowerBound.end(dueScan, Long.MIN_VALUE);
    raise(400);
    assertThat(from()).isEqualTo(500);
  }

  private void raise(long toMs) {
    lowerBound.end(lowerBound.begin(), toMs);
  }

  private long from() {
    DueTimeLowerBounds.DueScan dueScan = lowerBound.begin();
    lowerBound.end(dueScan, Long.MIN_VALUE);
    return dueScan.fromMs();
  }
}
