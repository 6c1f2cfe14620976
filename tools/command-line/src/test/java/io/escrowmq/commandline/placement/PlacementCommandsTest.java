package io.escrowmq.commandline.placement;

import static io.escrowmq.commandline.placement.FakeAdminServer.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.Cli;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.spi.storage.TimeSource;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Runs the commands against scripted servers. The change moves shard 0 from a to d. */
final class PlacementCommandsTest {

  private static final String MOVE = "{'shard':0,'from':'a:1','to':'d:1','bytes':3145728}";
  private static final String NO_PLAN = "{'moves':[],'bytesToCopy':0}";

  private final FakeAdminServer first = new FakeAdminServer();
  private final FakeAdminServer other = new FakeAdminServer();
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @AfterEach
  void stop() {
    first.close();
    other.close();
  }

  /** {@code member delete a:1} on a clock on which each wait takes ten seconds. */
  @Command
  private static final class FastRemoval implements Callable<Integer>, TimeSource {
    @Mixin private AdminApiClient api = new AdminApiClient();
    @Mixin private PlacementOptions options = new PlacementOptions();
    private long nanos;

    @Override
    public Integer call() {
      return new PlacementChangeRunner(api, options, this).removeMembers(List.of("a:1"));
    }

    @Override
    public long nowMs() {
      return steadyMs();
    }

    @Override
    public long nanos() {
      return nanos;
    }

    @Override
    public boolean sleep(Duration duration) {
      nanos += Duration.ofSeconds(10).toNanos();
      return true;
    }
  }

  private int mq(String command) {
    return run(new Cli(), "cluster " + command);
  }

  private int remove(String options) {
    return run(new FastRemoval(), options);
  }

  private int run(Object command, String arguments) {
    String[] words = (arguments + " --server http://" + first.address()).split(" ", -1);
    return Cli.run(command, new PrintWriter(out), new PrintWriter(err), words);
  }

  private static String plan(String move) {
    return "{'moves':[%s],'bytesToCopy':3145728}".formatted(move);
  }

  private String report(int version, String memberA, String replica, String moves) {
    return """
    {'movable':true,'mapped':true,'version':%s,'server':'A','members':[%s
      {'member':'d:1','server':'D','http':'%s','leaving':false}],
     'shards':[{'shard':0,'server':'D','replicas':['%s'],'bytes':3145728,'moves':[%s]}]}
    """
        .formatted(version, memberA, other.address(), replica, moves);
  }

  private String before(int version) {
    return report(version, "{'member':'a:1','server':'A','leaving':false},", "a:1", "");
  }

  private String copying(long bytes, boolean stalled) {
    return report(
        5,
        "{'member':'a:1','server':'A','leaving':true},",
        "a:1",
        "{'from':'a:1','to':'d:1','phase':'COPYING','copiedBytes':%s,'idleMs':360000,'stalled':%s}"
            .formatted(bytes, stalled));
  }

  private String done() {
    return report(7, "", "d:1", "");
  }

  private void plans(String plan) {
    first.on("POST placement/plans", plan);
    starts(plan, copying(0, false));
  }

  private void starts(String plan, String placement) {
    first.on("POST placement/changes", "{'plan':%s,'placement':%s}".formatted(plan, placement));
  }

  @Test
  void aPreviewShowsEachMembersUseAfterwards() {
    plans(
        """
        {'moves':[%s],'bytesToCopy':3145728,'uses':[
          {'member':'d:1','replicas':1,'usedDiskBytes':1048576,'diskBytes':4194304,
           'neededHeapBytes':1048576,'heapBytes':2097152},
          {'member':'e:1','replicas':0,'usedDiskBytes':-1,'diskBytes':-1,
           'neededHeapBytes':-1,'heapBytes':-1}]}
        """
            .formatted(MOVE));

    assertThat(mq("rebalance --preview")).isZero();

    assertThat(out.toString())
        .containsPattern("d:1 +1 +25 % of 4.0 MB +50 % of 2.0 MB")
        .containsPattern("e:1 +0 +\\? +\\?");
  }

  @Test
  void aPlanShowsItsBytesAndNeedsConfirmation() {
    plans(plan(MOVE));

    assertThat(mq("rebalance --add d:1,e:1")).isOne();

    assertThat(out.toString())
        .containsPattern("0 +a:1 +d:1 +3.0 MB")
        .contains("1 move: 3.0 MB to copy.");
    assertThat(err.toString()).contains("nothing was changed", "--yes");
    assertThat(first.changes()).isEmpty();
  }

  @Test
  void aPreviewChangesNothing() {
    plans(plan(MOVE));

    assertThat(mq("shard move 0 --from a:1 --to d:1 --preview --yes")).isZero();

    assertThat(out.toString()).contains("3.0 MB to copy");
    assertThat(first.changes()).isEmpty();
  }

  @Test
  void withoutWaitingTheChangeIsOnlyStarted() {
    plans(plan(MOVE));

    assertThat(mq("rebalance --add d:1,e:1 --replicas 3 --yes --no-wait --reason load")).isZero();

    assertThat(out.toString()).contains("The change has started");
    assertThat(first.changes())
        .containsExactly(
            "POST placement/changes?reason=load"
                + " {\"kind\":\"REBALANCE\",\"members\":[\"d:1\",\"e:1\"],\"replicas\":3}");
  }

  @Test
  void theProgressSurvivesOutdatedReportsFailuresAndTheLossOfTheServer() {
    plans(plan(MOVE));
    first.on("GET placement", before(4), copying(1 << 20, false), UNAVAILABLE);
    other.on("GET placement", UNAVAILABLE, copying(2 << 20, false), before(4), done());

    assertThat(remove("--yes")).as(err::toString).isZero();

    assertThat(err.toString())
        .contains("Ctrl-C", "1 move left, 3.0 MB to copy", "2.0 MB to copy", "1.0 MB to copy");
    assertThat(out.toString()).contains("a:1 is no longer a member");
  }

  @Test
  void aRemovedServerThatNeverSeesTheEndIsNotFollowed() {
    plans(plan(MOVE));
    first.on("GET placement", copying(1, false));
    other.on("GET placement", done());

    assertThat(remove("--yes --json")).as(err::toString).isZero();

    JsonNode printed = JsonMapper.shared().readTree(out.toString());
    assertThat(printed.path("placement").path("version").asInt()).isEqualTo(7);
    assertThat(err.toString()).contains("3.0 MB to copy.");
  }

  @Test
  void aPlanThatDiffersFromTheConfirmedOneIsPrinted() {
    plans(plan(MOVE.replace("d:1", "e:1")));
    starts(plan(MOVE), done());

    assertThat(remove("--yes")).isZero();

    assertThat(out.toString()).containsSubsequence("e:1", "The cluster has changed", "d:1");
  }

  @Test
  void aShardThatGrewSinceThePlanIsNoDifference() {
    plans(plan(MOVE.replace("3145728", "1")));
    starts(plan(MOVE), done());

    assertThat(remove("--yes")).isZero();

    assertThat(out.toString()).doesNotContain("has changed");
  }

  @Test
  void repeatingACommandFollowsItsMovesWithoutAQuestion() {
    plans(NO_PLAN);
    first.on("GET placement", done());

    assertThat(remove("--reason again")).as(err::toString).isZero();

    assertThat(err.toString()).contains("1 move left");
  }

  @Test
  void aCancelledMoveIsNoSuccess() {
    plans(plan(MOVE));
    first.on("GET placement", before(6));

    assertThat(remove("--yes")).isOne();

    assertThat(err.toString()).contains("cancelled", "shard 0 is on a:1", "a:1 is still a member");
  }

  @Test
  void aStalledMoveEndsTheWait() {
    plans(plan(MOVE));
    first.on("GET placement", copying(0, true));

    assertThat(remove("--yes")).isOne();

    assertThat(err.toString())
        .contains("shard 0 from a:1 to d:1 has made no progress", "servers continue the change");
  }

  @Test
  void aLongCopyIsFollowedToItsEnd() {
    plans(plan(MOVE));
    List<String> tenMinutes = new ArrayList<>(Collections.nCopies(60, copying(0, false)));
    tenMinutes.add(done());
    first.on("GET placement", UNAVAILABLE);
    other.on("GET placement", tenMinutes.toArray(String[]::new));

    assertThat(remove("--yes")).as(err::toString).isZero();
  }

  @Test
  void aClusterThatNeverAnswersEndsTheWait() {
    plans(plan(MOVE));
    first.on("GET placement", UNAVAILABLE);
    other.on("GET placement", UNAVAILABLE);

    assertThat(remove("--yes")).isEqualTo(6);

    assertThat(err.toString()).contains("shard 0 is moving", "servers continue the change");
  }

  @Test
  void theStatusShowsMembersReplicasMovesAndWarnings() {
    first.on(
        "GET status",
        """
        {'well':true,'shards':[{'shard':0,'broker':'b-0','replicas':[
           {'member':'a:1','role':'LEADER','connected':true},
           {'member':'b:1','role':'FOLLOWER','connected':true,'behindMs':40,'behindBytes':9},
           {'member':'c:1','role':'FOLLOWER','connected':true,'behindMs':2000,'behindBytes':1048576},
           {'member':'d:1','role':'JOINING','connected':true}]}],
         'placement':{'mapped':true,'problems':[{'text':'it stalls','remedy':'Look.'}],
           'members':[
             {'member':'a:1','server':'A','zone':'east','replicas':1,'bytes':2048,'reachable':true,'leaving':true},
             {'member':'e:1','server':'','zone':'','replicas':0}],
           'shards':[{'shard':0,'server':'A','replicas':['a:1','b:1','c:1'],'bytes':2048,'moves':[
             {'from':'a:1','to':'d:1','phase':'COPYING','copiedBytes':1024,'stalled':true}]}]}}
        """);

    assertThat(mq("status")).as(err::toString).isZero();

    assertThat(out.toString().replaceAll(" +", " ").lines())
        .contains(
            "a:1 A east 1 1 2.0 KB up, leaving",
            "e:1 ? - 0 0 ? silent",
            "0 b-0 2.0 KB a:1 b:1, c:1 (lag 1.0 MiB, 2.0 s)",
            "0 a:1 d:1 copying, 1.0 KB of 2.0 KB, stalled",
            "1 move left, 1.0 KB to copy.",
            "Warning: it stalls",
            "Any one server may be stopped.");
  }

  @Test
  void withAMapANewMemberIsToldToBeEmpty() {
    String members = "{'members':[{'member':'d:1','server':'D','state':'VOTES','replicas':0}]}";
    first.on("POST members", members);
    first.on("GET members", members);

    assertThat(mq("member add d:1")).isZero();
    assertThat(mq("member list")).isZero();

    assertThat(out.toString()).contains("cluster rebalance").containsPattern("D +no replicas");
  }

  @Test
  void aCancellationListsItsMoves() {
    plans(plan(MOVE));
    starts(plan(MOVE), before(6));

    assertThat(mq("shard cancel 0 --yes")).isZero();

    assertThat(out.toString()).contains("Moves to cancel").doesNotContain("to copy");
  }

  @Test
  void growthOnAReplicatedStoreSaysHowTopicsReachTheShards() {
    String plan = "{'newShards':[{'shard':0,'broker':'b-0','replicas':['d:1']}],'moves':[]}";
    first.on("GET placement", done());
    plans(plan);
    starts(plan, done());

    assertThat(mq("grow --shards 1")).isOne();
    assertThat(mq("grow --shards 1 --yes")).isZero();
    assertThat(out.toString()).contains("0 B to copy", "topic update NAME --brokers all");
    assertThat(mq("grow --shards 1 --yes --json")).isZero();
    assertThat(out.toString()).contains("\"addedBrokers\" : [ \"b-0\" ]");
  }

  @Test
  void growthOnADatabaseAsksNothing() {
    first.on("PUT shards", "{'shards':1,'addedBrokers':['b-0']}");
    first.on("GET status", "{'shards':[{'broker':'b-0','address':'h:1'}]}");

    first.on("GET placement", "{'movable':false}");
    assertThat(mq("grow --shards 1")).isZero();

    assertThat(first.changes()).containsExactly("PUT shards {\"shards\":1}");
  }

  @Test
  void withoutAMapOneMemberIsRemovedWithoutAQuestion() {
    first.on("GET placement", "{'movable':true,'mapped':false}");
    first.on("GET members", "{'members':[{'member':'a:1','state':'VOTES'}]}");
    first.on("DELETE members/a:1", "{'members':[]}");

    assertThat(mq("member delete a:1 b:1")).isEqualTo(2);
    assertThat(mq("member delete a:1 --preview")).isZero();
    assertThat(first.changes()).isEmpty();
    assertThat(mq("member delete a:1")).isZero();
    assertThat(first.changes()).containsExactly("DELETE members/a:1");
  }

  @Test
  void aRepeatedRemovalSucceedsAndRemovesOnlyTheRemainingMembers() {
    first.on("GET members", "{'members':[{'member':'a:1','state':'VOTES'}]}");
    first.on("GET placement", before(4));
    plans(plan(MOVE));

    assertThat(mq("member delete b:1 --yes")).isZero();
    assertThat(out.toString()).contains("Not a member, so not removed: b:1. The members are a:1.");
    assertThat(first.changes()).isEmpty();

    assertThat(mq("member delete a:1 b:1 --yes --no-wait")).isZero();
    assertThat(first.changes())
        .containsExactly(
            "POST placement/changes {\"kind\":\"REMOVE_MEMBERS\",\"members\":[\"a:1\"]}");
  }

  @Test
  void withoutAMapARepeatedRemovalDoesNotStartAgain() {
    first.on("GET placement", "{'movable':true,'mapped':false}");
    first.on("GET members", "{'members':[{'member':'a:1','state':'LEAVING'}]}");

    assertThat(mq("member delete a:1 --no-wait")).isZero();
    assertThat(mq("member delete b:1")).isZero();
    assertThat(first.changes()).isEmpty();
  }

  @Test
  void withAMapOnlyAStandbyIsRemovedDirectly() {
    first.on("GET placement", before(4));
    first.on(
        "GET members",
        "{'members':[{'member':'a:1','state':'VOTES'},{'member':'s:1','state':'SILENT'}]}");
    first.on("DELETE members/s:1", "{'members':[]}");
    plans(plan(MOVE));

    assertThat(mq("member delete s:1")).isZero();
    assertThat(mq("member delete a:1 --yes --no-wait")).isZero();

    assertThat(first.changes())
        .containsExactly(
            "DELETE members/s:1",
            "POST placement/changes {\"kind\":\"REMOVE_MEMBERS\",\"members\":[\"a:1\"]}");
  }
}
