package io.escrowmq.storage.raft.placement;

import static io.escrowmq.storage.raft.placement.MoveStateMachineTest.members;
import static io.escrowmq.storage.raft.placement.MoveStateMachineTest.placement;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.storage.raft.placement.ShardPlacement.Stage;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Members are single letters, - is nobody or no change, and the first voter leads. */
final class VoterPlannerTest {

  private static VoterPlanner planner(String replicas, String move, Stage stage, String voters) {
    return new VoterPlanner(
        placement(replicas, move, stage), members(voters), voters.substring(0, 1));
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # The target gets no vote while it copies, and replaces the source afterwards.
          ABC, AD, COPYING,   BAC, D, -
          ABC, AD, SWITCHING, BAC, D, BCD
          ABC, -D, SWITCHING, BAC, D, BACD
          # A leader is never replaced, and a sole voter gets a successor first.
          ABC, AD, SWITCHING, ABC, D, -
          A,   AD, SWITCHING, A,   D, AD
          # A replica that has lost its disk returns, and displaces nobody.
          ABC, AD, SWITCHING, BA,  C, BAC
          ABC, AD, SWITCHING, BC,  A, -
          # A change that the map has taken back is reversed.
          ABC, AD, COPYING,   BCD, A, BCA
          # A leader that is off the list admits the member that may be its only successor.
          BW,  --, WAITING,   AW,  B, AWB
          """)
  void aMemberAsksForAVote(
      String replicas, String move, Stage stage, String voters, String asking, String expected) {
    assertThat(
            planner(replicas, move, stage, voters)
                .withVoter(asking)
                .map(next -> String.join("", next))
                .orElse("-"))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          ABC, AD, SWITCHING, BAC,  -
          ABC, AD, SWITCHING, BAD,  A
          ABC, AD, COPYING,   BCD,  -
          ABC, -D, COPYING,   BACD, D
          ABC, A-, COPYING,   BAC,  -
          ABC, A-, SWITCHING, BAC,  A
          ABC, A-, SWITCHING, ABC,  -
          A,   AD, SWITCHING, DA,   A
          """)
  void aVoterIsRemovedOnlyIfItNeedsNoReplacement(
      String replicas, String move, Stage stage, String voters, String expected) {
    assertThat(planner(replicas, move, stage, voters).surplusVoter().orElse("-"))
        .isEqualTo(expected);
  }
}
