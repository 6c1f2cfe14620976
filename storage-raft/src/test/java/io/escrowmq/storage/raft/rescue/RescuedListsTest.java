package io.escrowmq.storage.raft.rescue;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.storage.raft.TestMaps;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.placement.ReplicaMove;
import io.escrowmq.storage.raft.placement.ShardMap;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RescuedListsTest {
  private static final Endpoint A = new Endpoint("a", 1);
  private static final Endpoint B = new Endpoint("b", 1);
  private static final Endpoint C = new Endpoint("c", 1);
  private static final Endpoint D = new Endpoint("d", 1);
  private static final VersionedList PLAIN = new VersionedList(7, List.of(C, A, B), List.of(D));
  private static final ShardMap MAP =
      TestMaps.everywhere(List.of("a:1", "b:1", "c:1"), Map.of("a:1", "x", "b:1", "y"), 3);
  private static final VersionedList MAPPED = PLAIN.withStandbys(List.of()).withMap(MAP);

  @Test
  void aRescuedListOutranksEveryListOfTheLostGroup() throws IOException {
    for (VersionedList rescued :
        List.of(
            RescuedLists.ofCluster(PLAIN, B),
            RescuedLists.ofCluster(MAPPED, B),
            RescuedLists.ofShard(MAPPED, 0, B))) {
      assertThat(rescued.version()).isGreaterThan(Integer.MAX_VALUE);
      assertThat(rescued.generation(0)).isEqualTo(102);
      assertThat(rescued.replicas(0)).containsExactly(B);
      assertThat(VersionedList.parse(rescued.text())).isEqualTo(rescued);
      assertThat(RescuedLists.ofCluster(rescued, B).version()).isGreaterThan(rescued.version());
    }
  }

  @Test
  void theRescueOfAShardEndsItsMovesAndChangesNoOtherShard() {
    ShardPlacement moving = MAP.shard(1).withMoves(List.of(new ReplicaMove("a:1", "")));
    VersionedList rescued = RescuedLists.ofShard(MAPPED.withMap(MAP.with(1, moving)), 1, C);

    assertThat(rescued.recordedMap())
        .contains(MAP.with(1, ShardPlacement.active(List.of("c:1")).withGeneration(103)));
  }

  @Test
  void aRescueKeepsTheWantedNumberOfReplicas() throws IOException {
    List<Endpoint> members = List.of(A, B, C, D, new Endpoint("e", 1));
    VersionedList five = MAPPED.withMembers(members);
    five = five.withMap(TestMaps.everywhere(five.addresses(), Map.of(), 2));
    VersionedList first = RescuedLists.ofShard(five, 0, B);

    for (VersionedList rescued :
        List.of(first, RescuedLists.ofShard(first, 1, A), RescuedLists.ofCluster(five, B))) {
      assertThat(VersionedList.parse(rescued.text()).map(0).wantedReplicas()).isEqualTo(5);
    }
  }

  @Test
  void exactlyOneOfTwoSurvivorsGivesWayAndNeverTheOneWithMembers() {
    VersionedList ofA = RescuedLists.ofCluster(PLAIN, A);
    VersionedList ofB = RescuedLists.ofCluster(PLAIN, B);

    assertThat(RescuedLists.isSuperseded(ofA, ofB)).isTrue();
    assertThat(RescuedLists.isSuperseded(ofB, ofA)).isFalse();
    assertThat(RescuedLists.isSuperseded(ofB, ofA.withMembers(List.of(A, C)))).isTrue();
    assertThat(RescuedLists.isSuperseded(ofB, PLAIN)).isFalse();
    assertThat(RescuedLists.isSuperseded(ofB, ofB)).isFalse();
  }

  @Test
  void aMergeRecoversMovesShardsAndMembersButKeepsLaterRescues() throws IOException {
    ShardPlacement moved = ShardPlacement.active(List.of("a:1", "b:1", "d:1"));
    VersionedList newer =
        MAPPED
            .withMembers(List.of(C, A, B, D))
            .withMap(MAP.with(0, moved).with(1, moved).with(2, moved).with(3, moved));
    VersionedList current = RescuedLists.ofShard(RescuedLists.ofShard(MAPPED, 0, C), 2, C);

    VersionedList merged = RescuedLists.merge(current, MAPPED, newer);

    assertThat(merged.members()).containsExactly(C, A, B, D);
    assertThat(merged.recordedMap())
        .contains(current.recordedMap().orElseThrow().with(1, moved).with(3, moved));
    assertThat(VersionedList.parse(merged.text())).isEqualTo(merged);
  }
}
