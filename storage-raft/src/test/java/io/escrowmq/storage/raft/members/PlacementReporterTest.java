package io.escrowmq.storage.raft.members;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.placement.PlacementReport.MoveProgress;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.members.MemberState.ShardStatus;
import io.escrowmq.storage.raft.placement.ReplicaMove;
import io.escrowmq.storage.raft.placement.ShardMap;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class PlacementReporterTest {

  private static final Duration LONG = Duration.ofMinutes(6);
  private static final ShardPlacement WAITING =
      ShardPlacement.active(List.of("a:1", "b:1", "c:1"))
          .withMoves(List.of(new ReplicaMove("c:1", "d:1")));

  private final ManualTimeSource clock = new ManualTimeSource();
  private final PlacementReporter reporter = new PlacementReporter(clock);

  private static final ShardPlacement COPYING = WAITING.withStage(ShardPlacement.Stage.COPYING);
  private static final long GB = 1L << 30;
  private static final long MB = 1L << 20;

  /** The statuses of shard 0 on a replica and on the target. */
  private List<ShardStatus> onReplica = List.of();

  private List<ShardStatus> onTarget = List.of();

  /** Returns whether each move is stalled. */
  private List<Boolean> stalled(long version, ShardPlacement... shards) {
    VersionedList list =
        new VersionedList(
            version,
            Stream.of("a", "b", "c", "d").map(host -> new Endpoint(host, 1)).toList(),
            List.of(),
            Optional.of(new ShardMap(Map.of(), Set.of(), List.of(shards))));
    List<MemberState> states = List.of(state("a:1", onReplica, list), state("d:1", onTarget, list));
    return reporter.report(list, states).shards().stream()
        .flatMap(shard -> shard.moves().stream())
        .map(MoveProgress::isStalled)
        .toList();
  }

  private static MemberState state(String member, List<ShardStatus> shards, VersionedList list) {
    ServerState server = new ServerState("", "", "", false);
    return new MemberState(member, server, shards, List.of(), list);
  }

  /** Reports ten seconds later, and returns whether the move of shard 0 is stalled. */
  private boolean stalledAt(ShardPlacement shard, long end, long targetEnd, long targetBytes) {
    clock.advance(Duration.ofSeconds(10));
    onReplica = List.of(new ShardStatus(0, 0, "", end).withSize(end));
    onTarget = List.of(new ShardStatus(0, 0, "", targetEnd).withSize(targetBytes));
    return stalled(1, shard).getFirst();
  }

  /** Returns the results of 40 reports, which take longer than the limit. */
  private static List<Boolean> reports(LongPredicate report) {
    return LongStream.range(0, 40).mapToObj(report::test).toList();
  }

  @Test
  void aMoveThatCyclesBetweenCopyingAndSwitchingStalls() {
    ShardPlacement switching = WAITING.withStage(ShardPlacement.Stage.SWITCHING);
    assertThat(reports(i -> stalledAt(i / 6 % 2 == 0 ? COPYING : switching, GB, GB, GB)))
        .startsWith(false)
        .endsWith(true);
  }

  @Test
  void aTargetThatFollowsTheWritesWithoutSwitchingStalls() {
    // The target's heartbeat is older than the replica's, by a time that happens to shrink.
    assertThat(
            reports(i -> {
              long end = GB + i * 100 * MB;
              long copied = end - 5 * MB + i * MB / 10;
              return stalledAt(COPYING, end, copied, copied);
            }))
        .endsWith(true);
  }

  @Test
  void aCopyThatIsSlowerThanTheWritesStalls() {
    assertThat(reports(i -> stalledAt(COPYING, GB + 2 * i * MB, i * MB, i * MB))).endsWith(true);
  }

  @Test
  void aSlowCopyUnderWritesDoesNotStall() {
    assertThat(reports(i -> stalledAt(COPYING, GB + 9 * i * MB, 10 * i * MB, 10 * i * MB)))
        .containsOnly(false);
  }

  @Test
  void aCopyOfWholeFilesStallsOnlyIfItKeepsStartingAgain() {
    for (int attempt = 0; attempt < 4; attempt++) {
      assertThat(reports(i -> stalledAt(COPYING, GB, 0, i * MB))).containsOnly(false);
    }
    assertThat(reports(i -> stalledAt(COPYING, GB, 0, i * MB))).endsWith(true);
  }

  @Test
  void aMoveThatCannotStartStalls() {
    assertThat(stalled(1, WAITING)).containsExactly(false);
    clock.advance(LONG);
    assertThat(stalled(1, WAITING)).containsExactly(true);
  }

  @Test
  void theWaitForAnotherMoveDoesNotCount() {
    assertThat(stalled(1, COPYING, WAITING)).containsExactly(false, false);
    clock.advance(LONG);
    assertThat(stalled(1, COPYING, WAITING)).containsExactly(true, false);
    assertThat(stalled(2, COPYING.afterMove(), WAITING)).containsExactly(false);
  }

  @Test
  void aMoveThatRanBetweenTwoReportsDoesNotCount() {
    assertThat(stalled(1, WAITING, WAITING)).containsExactly(false, false);
    clock.advance(LONG);
    assertThat(stalled(4, WAITING.afterMove(), WAITING)).containsExactly(false);
  }
}
