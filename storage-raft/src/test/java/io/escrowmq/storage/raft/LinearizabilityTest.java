package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.testkit.Seeds;
import io.escrowmq.storage.raft.Linearizability.Call;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Verifies that the checker accepts linearizable histories, and rejects all others. */
final class LinearizabilityTest {

  @Test
  void oneAfterTheOther() {
    assertPossible(
        Call.read(0, 1, "none"),
        Call.change(2, 3, "none", "a"),
        Call.refusal(4, 5, "none"),
        Call.change(6, 7, "a", "b"),
        Call.read(8, 9, "b"));
  }

  @Test
  void callsAtTheSameTimeHappenInAnyOrder() {
    assertPossible(
        Call.read(0, 9, "b"), Call.change(1, 8, "a", "b"), Call.change(2, 7, "none", "a"));
  }

  @Test
  void aReadOfWhatWasReplacedIsStale() {
    assertImpossible(Call.change(0, 1, "none", "a"), Call.read(2, 3, "none"));
  }

  @Test
  void whatWasSeenIsNotUnseen() {
    assertImpossible(Call.change(0, 9, "none", "a"), Call.read(1, 2, "a"), Call.read(3, 4, "none"));
  }

  @Test
  void twoChangesOfOneStateCannotBothSucceed() {
    assertImpossible(Call.change(0, 9, "none", "a"), Call.change(0, 9, "none", "b"));
  }

  @Test
  void anAcknowledgedChangeIsNotLost() {
    assertImpossible(
        Call.change(0, 1, "none", "a"), Call.change(2, 3, "a", "b"), Call.read(4, 5, "a"));
  }

  @Test
  void nothingIsRefusedWithoutReason() {
    assertImpossible(Call.change(0, 1, "none", "a"), Call.refusal(2, 3, "a"));
  }

  @Test
  void nobodyReadsWhatNobodyWrote() {
    assertImpossible(Call.read(0, 1, "a"));
  }

  @Test
  void aChangeWithoutAnswerHappensLateOrNever() {
    Call unknown = Call.change(0, Call.UNKNOWN, "none", "a");
    assertPossible(unknown, Call.read(1, 2, "none"), Call.read(3, 4, "a"));
    assertPossible(unknown, Call.read(1, 2, "none"), Call.change(3, 4, "none", "b"));
    assertImpossible(unknown, Call.read(1, 2, "a"), Call.read(3, 4, "none"));
    assertImpossible(Call.read(1, 2, "a"), Call.change(3, Call.UNKNOWN, "none", "a"));
  }

  /**
   * Checks a long history of a correct register, and then of a register that loses a single change.
   */
  @Test
  void oneLostChangeAmongThousandsIsFound() {
    Random random = new Random(Seeds.seed("LinearizabilityTest"));
    List<Call> history = new ArrayList<>();
    String state = "none";
    for (int moment = 0; moment < 3000; moment++) {
      long began = moment * 10L - random.nextInt(60);
      long ended = moment * 10L + random.nextInt(60);
      if (random.nextInt(3) > 0) {
        history.add(Call.read(began, ended, state));
      } else {
        String next = "value " + moment;
        boolean known = random.nextInt(20) > 0;
        history.add(Call.change(began, known ? ended : Call.UNKNOWN, state, next));
        state = next;
      }
    }
    assertThat(Linearizability.isGiven("none", history)).isTrue();
    history.add(Call.read(15_000, 15_001, "value 3"));
    assertThat(Linearizability.isGiven("none", history)).isFalse();
  }

  private static void assertPossible(Call... calls) {
    assertThat(Linearizability.isGiven("none", List.of(calls))).isTrue();
  }

  private static void assertImpossible(Call... calls) {
    assertThat(Linearizability.isGiven("none", List.of(calls))).isFalse();
  }
}
