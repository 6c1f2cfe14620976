package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.ShardReplicas;
import io.escrowmq.spi.storage.ShardReplicas.Replica;
import io.escrowmq.spi.storage.ShardReplicas.Role;
import io.escrowmq.spi.storage.placement.PlacementReport;
import io.escrowmq.spi.storage.placement.PlacementReport.MoveProgress;
import io.escrowmq.spi.storage.placement.PlacementReport.Phase;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What operators are told about members that are not as they should be. */
final class ReplicaTroubleTest {

  private static final Replica LEADER = new Replica("a:1", "a", Role.LEADER, true, 0, 0);
  private static final Replica CURRENT = new Replica("b:1", "b", Role.FOLLOWER, true, 0, 0);

  /** Every member stores every shard. */
  private static List<ReplicaTrouble> of(List<ShardReplicas> shards) {
    List<String> members = shards.getFirst().replicas().stream().map(Replica::member).toList();
    return ReplicaTrouble.of(shards, placed(members, members, List.of()));
  }

  private static List<ReplicaTrouble> troubles(Replica third) {
    return of(
        List.of(
            new ShardReplicas(0, List.of(LEADER, CURRENT, third)),
            new ShardReplicas(1, List.of(LEADER, CURRENT, third))));
  }

  private static Replica third(Role role, boolean connected, long behindMs) {
    return new Replica("c:1", "c", role, connected, 1 << 20, behindMs);
  }

  @Test
  void nothingIsWrongWithAMemberThatIsAMomentBehind() {
    assertThat(troubles(third(Role.FOLLOWER, true, 900))).isEmpty();
  }

  @Test
  void aMemberIsToldOnceForAllItsShards() {
    assertThat(troubles(third(Role.FOLLOWER, true, 42_900)))
        .singleElement()
        .satisfies(it -> {
          assertThat(it.text()).isEqualTo("member c:1 is 42 s behind in shards 0, 1");
          assertThat(it.remedy()).contains("disk", "Do not stop any other server");
        });
    assertThat(troubles(third(Role.FOLLOWER, false, 7_000)))
        .singleElement()
        .satisfies(it -> assertThat(it.text()).isEqualTo("member c:1 has been silent for 7 s"));
    assertThat(troubles(third(Role.JOINING, true, 7_000)))
        .singleElement()
        .satisfies(it -> assertThat(it.text()).contains("is copying shards 0, 1", "cannot vote"));
  }

  /** Each server says so, not only the one whose disk it is. */
  @Test
  void aMemberThatTakesNoMessagesIsNamedWithTheReason() {
    Map<String, String> refusals = Map.of("c:1", "it is 97 % full");
    List<Replica> replicas = List.of(LEADER, CURRENT, third(Role.FOLLOWER, true, 0));
    assertThat(
            of(
                List.of(
                    new ShardReplicas(0, replicas, refusals),
                    new ShardReplicas(1, replicas, refusals))))
        .singleElement()
        .satisfies(it -> {
          assertThat(it.text()).isEqualTo("member c:1 rejects messages: it is 97 % full");
          assertThat(it.remedy()).contains("Free disk space", "Do not stop any other server");
        });
  }

  /** Shard 0 is on a, b and c, and moves from c to d. */
  private static List<ReplicaTrouble> duringMove(Phase phase, Replica source, Replica target) {
    MoveProgress move = new MoveProgress("c:1", "d:1", phase, 0, 0);
    return ReplicaTrouble.of(
        List.of(new ShardReplicas(0, List.of(LEADER, CURRENT, source, target))),
        placed(List.of("a:1", "b:1", "c:1", "d:1"), List.of("a:1", "b:1", "c:1"), List.of(move)));
  }

  private static Optional<PlacementReport> placed(
      List<String> members, List<String> replicas, List<MoveProgress> moves) {
    PlacementReport.Shard shard = new PlacementReport.Shard(0, replicas, 0, moves);
    List<PlacementReport.Member> all =
        members.stream().map(it -> new PlacementReport.Member(it, it, "", true, false, 0)).toList();
    return Optional.of(new PlacementReport(true, 1, all, List.of(shard)));
  }

  private static Replica target(Role role, boolean connected) {
    return new Replica("d:1", "d", role, connected, 1 << 30, role == Role.JOINING ? 600_000 : 0);
  }

  @Test
  void noStepOfAMoveIsATrouble() {
    Replica source = third(Role.FOLLOWER, true, 0);
    assertThat(duringMove(Phase.COPYING, source, target(Role.UNKNOWN, true))).isEmpty();
    assertThat(duringMove(Phase.COPYING, source, target(Role.JOINING, true))).isEmpty();
    assertThat(duringMove(Phase.COPYING, source, target(Role.JOINING, false))).isEmpty();
    for (Role replaced : List.of(Role.FOLLOWER, Role.JOINING, Role.UNKNOWN)) {
      for (Role role : List.of(Role.JOINING, Role.FOLLOWER)) {
        assertThat(duringMove(Phase.SWITCHING, third(replaced, true, 0), target(role, true)))
            .isEmpty();
      }
    }
  }

  @Test
  void aMoveHidesNoTroubleOfAVoter() {
    assertThat(duringMove(Phase.COPYING, third(Role.JOINING, true, 0), target(Role.JOINING, true)))
        .singleElement()
        .satisfies(it -> assertThat(it.text()).startsWith("member c:1 is copying"));
    assertThat(
            duringMove(
                Phase.SWITCHING, third(Role.UNKNOWN, true, -1), target(Role.FOLLOWER, false)))
        .singleElement()
        .satisfies(it -> assertThat(it.text()).startsWith("member d:1 has been silent"));
  }

  @Test
  void withAThirdMemberAThirdReplicaComesFromARebalance() {
    assertThat(
            ReplicaTrouble.of(
                List.of(new ShardReplicas(0, List.of(LEADER, CURRENT))),
                placed(List.of("a:1", "b:1", "c:1"), List.of("a:1", "b:1"), List.of())))
        .singleElement()
        .satisfies(it -> assertThat(it.remedy()).contains("neither a:1 nor b:1", "rebalance"));
  }

  @Test
  void aRescuedShardIsATroubleUntilItsCopiesVote() {
    List<ShardReplicas> single = List.of(new ShardReplicas(0, List.of(LEADER)));
    List<MoveProgress> copying = List.of(new MoveProgress("", "b:1", Phase.COPYING, 0, 0));
    PlacementReport sole = placed(List.of("a:1"), List.of("a:1"), List.of()).orElseThrow();
    for (Optional<PlacementReport> rescued :
        List.of(
            placed(List.of("a:1", "b:1", "c:1"), List.of("a:1"), copying),
            Optional.of(
                new PlacementReport(true, 1, sole.members(), sole.shards(), List.of(), 3)))) {
      assertThat(ReplicaTrouble.of(single, rescued))
          .singleElement()
          .satisfies(it -> assertThat(it.text()).isEqualTo("shard 0 has only one replica"));
    }
  }

  @Test
  void aWitnessIsCalledOne() {
    assertThat(troubles(new Replica("c:1", "c", Role.FOLLOWER, true, 0, 0, true))).isEmpty();
    assertThat(troubles(new Replica("c:1", "c", Role.FOLLOWER, false, 0, 8_000, true)))
        .singleElement()
        .satisfies(it -> assertThat(it.text()).isEqualTo("witness c:1 has been silent for 8 s"));
  }

  @Test
  void noneOfTwoMayBeStopped() {
    assertThat(of(List.of(new ShardReplicas(0, List.of(LEADER, CURRENT)))))
        .singleElement()
        .satisfies(it -> assertThat(it.remedy()).contains("neither a:1 nor b:1", "member add"));
    assertThat(of(List.of(new ShardReplicas(0, List.of(LEADER))))).isEmpty();
  }

  @Test
  void aShardWithoutLeaderSaysHowManyAreMissing() {
    Replica here = new Replica("a:1", "a", Role.UNKNOWN, true, -1, -1);
    Replica gone = new Replica("b:1", "", Role.UNKNOWN, false, -1, -1);
    assertThat(of(List.of(new ShardReplicas(3, List.of(here, gone, gone)))))
        .singleElement()
        .satisfies(it -> {
          assertThat(it.text())
              .isEqualTo("shard 3 has no leader; 1 of its 3 members are connected");
          assertThat(it.remedy())
              .startsWith("An election needs 2 of them")
              .contains("cluster rescue");
        });
    assertThat(of(List.of(new ShardReplicas(3, List.of(here, here, gone)))))
        .singleElement()
        .satisfies(it -> assertThat(it.remedy()).doesNotContain("start the others", "rescue"));
  }
}
