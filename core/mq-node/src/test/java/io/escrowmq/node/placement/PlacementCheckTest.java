package io.escrowmq.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.ShardReplicas;
import io.escrowmq.spi.storage.ShardReplicas.Replica;
import io.escrowmq.spi.storage.ShardReplicas.Role;
import io.escrowmq.spi.storage.placement.PlacementReport;
import io.escrowmq.spi.storage.placement.PlacementReport.Database;
import io.escrowmq.spi.storage.placement.PlacementReport.Member;
import io.escrowmq.spi.storage.placement.PlacementReport.MoveProgress;
import io.escrowmq.spi.storage.placement.PlacementReport.Phase;
import io.escrowmq.spi.storage.placement.PlacementReport.Shard;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The members are a, b, c and so on. A text of zones has one character for each; a dash is none.
 */
final class PlacementCheckTest {

  private List<ShardReplicas> states = List.of();

  private List<PlacementProblem> problems(String zones, String replicas, MoveProgress... moves) {
    List<Member> members =
        IntStream.range(0, zones.length())
            .mapToObj(i -> member(Character.toString('a' + i), zones.substring(i, i + 1)))
            .toList();
    Shard shard =
        new Shard(0, replicas.chars().mapToObj(Character::toString).toList(), 9, List.of(moves));
    return new PlacementCheck(new PlacementReport(true, 1, members, List.of(shard)), states)
        .problems();
  }

  private static Member member(String name, String zone) {
    return new Member(name, name, zone.replace("-", ""), true, false, 0);
  }

  private static MoveProgress move(String from, String to, Phase phase, int idleMinutes) {
    return new MoveProgress(from, to, phase, 0, Duration.ofMinutes(idleMinutes).toMillis());
  }

  private void silence(String member, int minutes) {
    long silentMs = Duration.ofMinutes(minutes).toMillis();
    Replica silent = new Replica(member, "", Role.FOLLOWER, false, 0, silentMs);
    states = List.of(new ShardReplicas(0, List.of(silent)));
  }

  /** Shard 0 is at home, shards 1 and 2 are in the second database, and the third has none. */
  private static List<PlacementProblem> problemsWithout(String unavailable, boolean mapped) {
    List<String> locations = List.of("home", "second", "second");
    List<Shard> shards =
        IntStream.range(0, locations.size())
            .mapToObj(it -> new Shard(it, List.of(locations.get(it)), -1, List.of()))
            .toList();
    List<Database> databases =
        Stream.of("home", "second", "third")
            .map(it -> new Database(it, "db", it.equals(unavailable) ? "refused." : "", "Do.", 1))
            .toList();
    return new PlacementCheck(
            new PlacementReport(mapped, 1, List.of(), shards, databases), List.of())
        .problems();
  }

  @Test
  void anUnavailableDatabaseIsOneProblemAndAnOutageIfItHasShards() {
    assertThat(problemsWithout("second", true))
        .singleElement()
        .returns(
            "database second, which stores shards 1, 2, is unavailable: refused",
            PlacementProblem::text)
        .returns(true, PlacementProblem::isOutage);
    assertThat(problemsWithout("third", true))
        .singleElement()
        .returns(false, PlacementProblem::isOutage);
  }

  @Test
  void theOutageOfHomeNamesTheWorkThatWaits() {
    assertThat(problemsWithout("home", true).getFirst().text()).contains("refused. Sagas, devices");
  }

  @Test
  void availableDatabasesAndAnOnlyDatabaseAreNoProblem() {
    assertThat(problemsWithout("", true)).isEmpty();
    assertThat(problemsWithout("home", false)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "------, abc,   ''", // no zones
    "xx-yz-, abd,   ''", // the zones are being set
    "xxxxxx, abc,   ''", // one zone
    "xxxyyy, abd,   ''", // two zones cannot avoid a majority
    "xxxyyy, abc,   x",
    "xxyyzz, ace,   ''",
    "xxyyzz, cde,   y",
    "xxxyyz, abcde, x",
    "xxxyzw, abdef, ''",
    "xxxxyz, abcef, ''", // five replicas need three members of x
    "xy,     a,     ''"
  })
  void aZoneMajorityIsReportedOnlyIfItCanBeReduced(String zones, String replicas, String zone) {
    assertThat(problems(zones, replicas))
        .extracting(it -> it.kind() + " " + it.subject())
        .isEqualTo(zone.isEmpty() ? List.of() : List.of("ZONE_MAJORITY " + zone));
  }

  @Test
  void aRestartIsNoProblemButALongSilenceIs() {
    silence("c", 9);
    assertThat(problems("----", "abc")).isEmpty();

    silence("c", 11);
    assertThat(problems("----", "abc"))
        .singleElement()
        .satisfies(it -> {
          assertThat(it.kind()).isEqualTo(PlacementProblem.Kind.REPLICAS_MISSING);
          assertThat(it.remedy()).contains("cluster member delete c'");
        });
    assertThat(problems("----", "abd")).as("c has no replica").isEmpty();
  }

  @Test
  void aRestartDuringALongCopyIsNoLongSilence() {
    Replica voter = new Replica("d", "", Role.FOLLOWER, false, 0, 8_000);
    Replica copy = new Replica("d", "", Role.JOINING, false, 9, Duration.ofHours(1).toMillis());
    List<Member> members = Stream.of("a", "b", "c", "d").map(it -> member(it, "-")).toList();
    List<Shard> shards =
        List.of(
            new Shard(0, List.of("a", "b", "d"), 9, List.of()),
            new Shard(1, List.of("a", "b", "c"), 9, List.of(move("c", "d", Phase.COPYING, 0))));
    states = List.of(new ShardReplicas(0, List.of(voter)), new ShardReplicas(1, List.of(copy)));

    assertThat(new PlacementCheck(new PlacementReport(true, 1, members, shards), states).problems())
        .isEmpty();
  }

  @Test
  void tooFewReplicasAreReportedIfMembersForMoreExist() {
    assertThat(problems("--", "a")).isEmpty();
    assertThat(problems("---", "a"))
        .singleElement()
        .satisfies(it -> assertThat(it.remedy()).contains("cluster rebalance"));
  }

  @Test
  void aRepairThatIsUnderWayIsNoProblem() {
    assertThat(problems("xxyz", "abc", move("b", "d", Phase.WAITING, 0))).isEmpty();
    assertThat(problems("---", "ab", move("", "c", Phase.COPYING, 0))).isEmpty();
    silence("c", 60);
    assertThat(problems("----", "abc", move("c", "d", Phase.COPYING, 4))).isEmpty();
  }

  @Test
  void aStalledMoveNamesTheCancellationWhileItIsPossible() {
    assertThat(problems("----", "abc", move("c", "d", Phase.COPYING, 6)))
        .singleElement()
        .satisfies(it -> {
          assertThat(it.text()).contains("shard 0 to d", "6 minutes");
          assertThat(it.remedy()).contains("shard cancel 0");
        });
    assertThat(problems("----", "abc", move("c", "d", Phase.SWITCHING, 6)))
        .singleElement()
        .satisfies(it -> assertThat(it.remedy()).contains("no longer be cancelled"));
  }
}
