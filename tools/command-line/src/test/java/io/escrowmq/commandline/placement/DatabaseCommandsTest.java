package io.escrowmq.commandline.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.Cli;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Runs the commands for a cluster on databases against a scripted server. */
final class DatabaseCommandsTest {

  private static final String HOME =
      "{'name':'home','address':'db1/mq','available':true,'bytes':2048}";
  private static final String SECOND =
      "{'name':'second','address':'db2/mq','available':true,'bytes':1024}";
  private static final String SECOND_DOWN =
      "{'name':'second','address':'db2/mq','available':false,'problem':'refused','remedy':'Start it.'}";
  private static final String GROWTH =
      "{'newShards':[{'shard':1,'broker':'b-1','replicas':[],'database':'second'}]}";

  @AutoClose private final FakeAdminServer server = new FakeAdminServer();
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int mq(String command) {
    String[] words = ("cluster " + command + " --server http://" + server.address()).split(" ", -1);
    return Cli.run(new Cli(), new PrintWriter(out), new PrintWriter(err), words);
  }

  private List<String> lines() {
    return out.toString().replaceAll(" +", " ").lines().toList();
  }

  private static String placement(String second, String serverOfShard1, String problems) {
    return """
    {'movable':false,'mapped':true,'version':3,'members':[],'databases':[%s,%s],'problems':[%s],
     'shards':[{'shard':0,'broker':'b-0','server':'A','database':'home'},
               {'shard':1,'broker':'b-1','server':'%s','database':'second'}]}
    """
        .formatted(HOME, second, problems, serverOfShard1);
  }

  private void plans(String plan, String placement) {
    server.on("POST placement/plans", plan);
    server.on("POST placement/changes", "{'plan':%s,'placement':%s}".formatted(plan, placement));
  }

  @Test
  void addingAndDeletingADatabaseNeedConfirmation() {
    plans("{'addedDatabases':['second']}", placement(SECOND, "A", ""));
    assertThat(mq("database add second")).isOne();
    assertThat(mq("database add second --yes --reason full")).isZero();
    plans("{'removedDatabases':['third']}", placement(SECOND, "A", ""));
    assertThat(mq("database delete third")).isOne();
    assertThat(mq("database delete third --yes")).isZero();

    assertThat(out.toString())
        .contains("Database to add: second", "--database second", "to remove: third");
    assertThat(server.changes())
        .containsExactly(
            "POST placement/changes?reason=full {\"kind\":\"ADD_DATABASE\",\"database\":\"second\"}",
            "POST placement/changes {\"kind\":\"REMOVE_DATABASE\",\"database\":\"third\"}");
  }

  @Test
  void growthWaitsForItsShardsAndNamesTheBrokersOfTheDatabase() {
    plans(GROWTH, placement(SECOND, "", ""));
    server.on("GET placement", placement(SECOND, "B", ""));

    assertThat(mq("grow --shards 2 --database second --yes")).as(err::toString).isZero();

    assertThat(err.toString()).contains("waiting until these shards are served: [1]");
    assertThat(lines()).contains("1 b-1 second");
    assertThat(out.toString()).contains("--brokers all", "'--brokers b-1'");
  }

  @Test
  void withSeveralDatabasesGrowthAtHomeNeedsConfirmationToo() {
    server.on("GET placement", placement(SECOND, "A", ""));
    plans(GROWTH.replace("second", "home"), placement(SECOND, "A", ""));

    assertThat(mq("grow --shards 2")).isOne();

    assertThat(lines()).contains("1 b-1 home");
    assertThat(server.changes()).isEmpty();
  }

  @Test
  void anUnavailableDatabaseIsReportedOnce() {
    String problem = "{'text':'database second is away','remedy':'Start it.'}";
    server.on(
        "GET status",
        "{'well':false,'troubles':[%s],'placement':%s}"
            .formatted(problem, placement(SECOND_DOWN, "", problem)));

    assertThat(mq("status")).isOne();

    assertThat(lines())
        .contains("home db1/mq 2.0 KB up b-0", "second db2/mq ? unavailable b-1")
        .contains("0 b-0 A home", "1 b-1 nobody second");
    assertThat(out.toString()).containsOnlyOnce("database second is away");
  }

  @Test
  void theListHasTheCauseAndTheRemedy() {
    server.on("GET placement", placement(SECOND_DOWN, "", ""));

    assertThat(mq("database list")).isZero();

    assertThat(lines()).contains("home db1/mq 2.0 KB up b-0", "second: refused", " Start it.");
  }

  @Test
  void oneDatabaseKeepsTheOutputOfEarlierReleases() {
    String placement =
        "{'movable':false,'mapped':false,'members':[],'databases':[%s],'shards':[{'shard':0}]}"
            .formatted(HOME);
    server.on("GET placement", placement);
    server.on("PUT shards", "{'shards':1,'addedBrokers':[]}");
    server.on(
        "GET status",
        "{'well':true,'shards':[{'shard':0,'broker':'b-0','server':'A','address':'h:1'}],'placement':%s}"
            .formatted(placement));

    assertThat(mq("status")).isZero();
    assertThat(lines())
        .containsExactly(
            "SHARD BROKER SERVER MEMBER ROLE LAG",
            "0 b-0 A - - -",
            "All is well: any one server may be stopped.");
    assertThat(mq("grow --shards 1")).isZero();
    assertThat(server.changes()).containsExactly("PUT shards {\"shards\":1}");
  }
}
