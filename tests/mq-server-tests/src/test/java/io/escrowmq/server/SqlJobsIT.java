package io.escrowmq.server;

import static io.escrowmq.server.SqlTestServer.ADMIN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.jobs.JobSupervisor;
import io.escrowmq.spi.protocol.jobs.JobAdmin;
import io.escrowmq.spi.protocol.jobs.JobControl;
import io.escrowmq.spi.protocol.jobs.JobPlan;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Topology;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** SQL through the command line, with a real planner and worker. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class SqlJobsIT {
  private static final String TOTALS =
      """
      CREATE TABLE orders (shop STRING, amount DECIMAL(12,2));
      INSERT INTO totals SELECT shop, SUM(amount) AS total FROM orders WHERE amount > 0 GROUP BY shop;
      """;

  private static final String TABLES =
      TableSchema.DEFAULT.script(
          DatabaseVendor.POSTGRESQL, ApplicationTable.INBOX, ApplicationTable.INBOX_CHECKPOINT);

  @TempDir private static Path folder;
  private static HttpServer function;
  private static volatile int score = 7;
  private static SqlTestServer server;
  private static DevPostgres postgres;
  private static Connection books;

  @BeforeAll
  static void start() throws Exception {
    function = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    function.createContext("/", SqlJobsIT::score);
    function.start();
    postgres = DevPostgres.start();
    String url = postgres.url("books");
    books = DriverManager.getConnection(url);
    execute(TABLES);
    Files.writeString(folder.resolve("secret"), "whsec_" + "A".repeat(32));
    Path destinations =
        Files.writeString(
            folder.resolve("destinations"),
            "books.users=admin\nbooks.sql.tables=LEDGER,TOTALS,CONVERTED,balances,prices,fees\nbooks.sql.url="
                + url
                + "\narchive.users=admin\narchive.sql.tables=fees\narchive.sql.url="
                + postgres.url("archive")
                + "\nscorer.users=admin\nscorer.http.secret-file=secret\nscorer.http.url=http://127.0.0.1:"
                + function.getAddress().getPort());
    server =
        SqlTestServer.start(
            folder,
            "--escrowmq.jobs.plan-timeout=2m",
            "--escrowmq.security.masked-fields=pins:pin",
            "--escrowmq.jobs.slice-timeout=5m",
            "--escrowmq.jobs.destinations-file=" + destinations);
    assertThat(server.admin("sql list")).contains("There are no jobs");
    assertThat(SqlTestServer.childProcesses()).as("processes of a server without jobs").isEmpty();
    server.send("first", "{'n':1}");
    assertThat(server.get("/api/v1/topics/first/columns")).contains("CREATE TABLE");
  }

  private static void score(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      exchange.sendResponseHeaders(body.contains("bad") ? 422 : 200, 0);
      exchange
          .getResponseBody()
          .write(body.replace("}", ",\"score\":" + score + "}").getBytes(UTF_8));
    }
  }

  @AfterAll
  static void stop() throws SQLException {
    server.close();
    function.stop(0);
    books.close();
    postgres.close();
    assertThat(SqlTestServer.childProcesses()).isEmpty();
  }

  @Test
  void describesATopicAndTriesAQuery() {
    server.send(
        "prices",
        "{'item':'tea','price':1.10}",
        "{'item':'gold','price':12345678901234567.80}",
        "{'item':'air','price':0.00}");
    assertThat(server.admin("sql schema prices")).contains("CREATE TABLE prices", "price DECIMAL(");
    assertThat(
            server.admin("sql try --last 2 -e", "select item, price from prices where price > 0"))
        .contains("gold  12345678901234567.80", "read: 2, filtered: 1")
        .doesNotContain("tea");
    String count = "SELECT COUNT(*) AS n FROM prices";
    assertThat(server.admin("sql try --last 2 -e", count))
        .contains("2  (incomplete)", "omits the older messages of prices");
    assertThat(server.admin("sql try --last 3 -e", count)).contains("(0 incomplete)");
    assertThat(server.mq(ADMIN, "sql try -e", "SELECT item,\r\n  prize FROM prices"))
        .startsWith("2 ")
        .contains("line 2, column 3", "  prize FROM prices\n  ^");
    assertThat(server.mq(ADMIN, "sql try -e", "SELECT 1 / price AS n FROM prices"))
        .startsWith("7 ")
        .contains("failed: 1");
    assertThat(server.mq(ADMIN, "sql schema nothing")).startsWith("3 ");
  }

  @Test
  void trialsAndErrorsDoNotRevealMaskedFields() throws Exception {
    server.send("pins", "{'pin':'secret-pin','n':1}");
    assertThat(server.admin("sql try -e", "SELECT n FROM pins WHERE pin LIKE 's%'"))
        .contains("read: 1, filtered: 1");
    String script = "CREATE TABLE pins (pin INT); INSERT INTO numbers SELECT pin FROM pins;";
    assertThat(server.mq(ADMIN, "sql try -e", script))
        .contains("failed: 1")
        .doesNotContain("secret-pin");
    assertThat(server.admin("sql apply parser -e", script)).doesNotContain("secret-pin");
    SqlTestServer.eventually(
        () -> assertThat(server.get("/api/v1/jobs/parser")).contains("PARKED", "withheld"));
    for (String page : List.of("jobs", "streams/parser", "overview")) {
      assertThat(server.get("/api/v1/" + page)).contains("parser").doesNotContain("secret-pin");
    }
    server.admin("sql delete parser --yes");
  }

  @Test
  void aSampleCountsAgainstTheQuotaOfAnApplication() {
    server.addUser("metered");
    server.send("meterings", "{'text':'" + "x".repeat(5_000) + "'}");
    server.admin("acl allow metered Topic:meterings sub");
    server.admin("quota set --user metered --bytes-out 1");
    assertThat(server.mq("metered", "sql try -e", "SELECT 1 AS n FROM meterings"))
        .contains("read: 1");
    assertThat(
            server.mq(
                "metered",
                "sql try -e",
                "CREATE TABLE meterings (text STRING); SELECT text FROM meterings"))
        .contains("read: 0", "quota");
  }

  @Test
  void aJobKeepsItsStateThroughCompatibleChangesAndLosesItOnlyOnRequest() throws Exception {
    server.send("orders", "{'shop':'a','amount':1.10}");
    assertThat(server.admin("sql apply sums -e", TOTALS))
        .contains("version 1, applied", "unbounded state", "messages to read: 1");
    assertThat(server.admin("topic list")).contains("totals");
    awaitTotal("1.10");
    for (Charset charset : List.of(UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
      Path windows =
          Files.writeString(
              folder.resolve("sums.sql"), "\uFEFF" + TOTALS.replace("\n", "\r\n"), charset);
      assertThat(server.admin("sql apply sums --yes", windows.toString())).contains("is unchanged");
    }

    assertThat(server.admin("sql apply sums -e", TOTALS.replace("> 0", "> 2")))
        .contains("version 2", "state kept");
    server.send("orders", "{'shop':'a','amount':1.00}", "{'shop':'a','amount':3.00}");
    awaitTotal("4.10");

    String maximum = TOTALS.replace("SUM", "MAX");
    assertThat(server.admin("sql stop sums")).contains("is stopped");
    assertThat(server.mq(ADMIN, "sql apply sums -e", maximum))
        .startsWith("4 ")
        .contains("SUM", "MAX", "--reset");
    assertThat(server.mq(ADMIN, "sql apply sums --from now -e", TOTALS))
        .startsWith("4 ")
        .contains("began from oldest", "Omit --from");
    assertThat(server.mq(ADMIN, "sql apply sums --reset -e", maximum))
        .contains("nothing was changed");
    assertThat(server.admin("sql apply sums --reset --yes -e", maximum))
        .contains("state dropped", "stays stopped");
    server.admin("sql start sums");
    awaitTotal("3.00");

    server.admin("sql delete sums --yes --reason obsolete");
    assertThat(server.mq(ADMIN, "sql show sums")).startsWith("3 ");
    assertThat(server.get("/api/v1/audit?subject=sums"))
        .contains("job.create", "job.update", "job.stop", "job.delete", "obsolete", "MAX(amount)");
    assertThat(server.admin("sql apply sums --from now -e", TOTALS))
        .contains("version 1", "messages to read: 0");
    server.send("orders", "{'shop':'a','amount':0.25}");
    awaitTotal("0.25");
    assertThat(server.mq(ADMIN, "sql apply sums --reset --yes -e", maximum))
        .contains("needs a starting point", "--from");

    String copy =
        TOTALS.lines().findFirst().orElseThrow() + "INSERT INTO shops SELECT shop FROM orders";
    assertThat(server.mq(ADMIN, "sql apply sums -e", copy)).contains("would delete the state");
    assertThat(server.admin("sql apply sums --yes -e", copy)).contains("state dropped");
    server.send("orders", "{'shop':'b','amount':1.00}");
    server.awaitBodies("shops", "{'shop':'b'}");
  }

  @Test
  @Tag("campaign")
  void aChangeThatLacksConsumedInputSaysSo() throws Exception {
    String script =
        """
        CREATE TABLE sales (k STRING, n DECIMAL(6,1), ts TIMESTAMP(3) METADATA FROM 'arrived', WATERMARK FOR ts AS ts);
        CREATE TABLE taxes (k STRING, ts TIMESTAMP(3), WATERMARK FOR ts AS ts, PRIMARY KEY (k) NOT ENFORCED);
        CREATE VIEW summed AS SELECT SUM(n) AS n FROM sales;
        INSERT INTO turnover SELECT * FROM summed;
        INSERT INTO taxed SELECT s.k FROM sales s JOIN taxes FOR SYSTEM_TIME AS OF s.ts AS t ON t.k = s.k;
        """;
    server.admin("topic create taxes --compact");
    server.send("sales", "{'k':'a','n':1.5}");
    assertThat(server.admin("sql apply tax -e", script)).contains("taxes is compacted");
    server.awaitJob("tax", "\"unmatched\":1");
    assertThat(server.admin("sql show tax")).containsPattern("unmatched rows: +1");
    SqlTestServer.eventually(() ->
        assertThat(server.get("/actuator/prometheus"))
            .contains("escrowmq_job_unmatched_total{name=\"tax\"} 1.0"));

    String renamed = script.replace("summed", "total");
    assertThat(server.mq(ADMIN, "sql apply tax --yes -e", renamed))
        .startsWith("4 ")
        .contains("total-aggregate begins empty", "results of turnover", "--allow-partial");
    assertThat(server.admin("sql apply tax --preview --allow-partial -e", renamed))
        .contains("warning: the new step");
    assertThat(server.admin("sql apply tax --preview --reset --from now -e", script))
        .contains("1 of the 1 messages", "before the starting point");

    String wider = script.replace("6,1", "9,2").replace("SUM", "COUNT(*) AS c, SUM");
    assertThat(server.admin("sql apply tax --yes -e", wider)).contains("COUNT()", "is NULL");
    server.send("sales", "{'k':'a','n':0.25}");
    server.awaitBodies("turnover", "{'n':1.5}", "{'c':null,'n':1.75}");
    String dependent = wider.replace("* FROM summed", "c, n + c AS n FROM summed");
    server.admin("sql stop tax");
    assertThat(server.mq(ADMIN, "sql apply tax --yes -e", dependent))
        .startsWith("4 ")
        .contains("depends on the added aggregate");
    server.admin("sql apply tax --yes --allow-partial -e", dependent);
    server.admin("sql apply tax -e", dependent);
  }

  @Test
  @Tag("campaign")
  void aChangedStepDoesNotGetStateThatItCannotUse() {
    String table = "CREATE TABLE tips (n DECIMAL(6,1)); INSERT INTO kinds SELECT ";
    String script = table + "COUNT(DISTINCT CAST(n AS STRING)) AS c FROM tips";
    String wider = script.replace("6,1", "9,2");
    String apply = "sql apply tip --yes --allow-partial -e";
    server.send("tips", "{'n':1.5}");
    server.admin(apply, script);
    server.awaitBodies("kinds", "{'c':1}");
    assertThat(server.mq(ADMIN, apply, wider)).startsWith("4 ").contains("other fractional digits");

    server.admin("sql stop tip");
    server.admin(apply, table + "n FROM tips");
    assertThat(server.mq(ADMIN, apply, wider))
        .startsWith("4 ")
        .contains("still has the state of kinds-aggregate");

    server.admin("sql start tip");
    server.admin(apply, wider);
    server.send("tips", "{'n':2.5}");
    server.awaitBodies("kinds", "{'c':1}", "{'c':1}");
    server.admin("sql stop tip");
  }

  /** Waits up to a minute for the broker's retention pass. */
  @Test
  @Tag("campaign")
  void changesAndHintsNameTheInputThatRetentionHasDeleted() {
    String script =
        """
        CREATE TABLE moves (k STRING, ts TIMESTAMP(3) METADATA FROM 'arrived', WATERMARK FOR ts AS ts);
        CREATE TABLE fees (k STRING, ts TIMESTAMP(3) METADATA FROM 'arrived', WATERMARK FOR ts AS ts, PRIMARY KEY (k) NOT ENFORCED);
        INSERT INTO charged SELECT m.k FROM moves m JOIN fees FOR SYSTEM_TIME AS OF m.ts AS f ON f.k = m.k;
        """;
    List<String> topics = List.of("fees", "moves");
    topics.forEach(it -> sendLarge(it, 1));
    server.admin("sql apply fees -e", script);
    server.awaitBodies("charged", "{'k':'a'}");
    server.admin("sql stop fees");
    SqlTestServer.eventually(() ->
        assertThat(server.server().context().getBean(JobSupervisor.class).hasInstance("fees"))
            .isFalse());
    topics.forEach(it -> sendLarge(it, 5));
    topics.forEach(it -> server.admin("topic update --retention-size 1MB --yes", it));

    SqlTestServer.eventually(() ->
        assertThat(server.admin("sql apply fees --reset --preview -e", script))
            .contains(
                "1 of the 1 messages that the job has read from topic moves are gone",
                "topic fees are gone"));
    assertThat(server.mq(ADMIN, "sql apply fees --yes -e", script.replace("charged", "billed")))
        .startsWith("4 ")
        .contains("read topic fees again", "has deleted 1");
    server.admin("sql start fees");
    server.awaitJob("fees", "PARKED", "without the missing messages");
    assertThat(server.admin("sql show fees")).doesNotContain("dead-letter");

    server.admin("sql apply fees --yes -e", script.replaceFirst(" JOIN .*", ";"));
    SqlTestServer.eventually(() ->
        assertThat(
                server
                    .server()
                    .node()
                    .broker()
                    .operations()
                    .streamAdmin()
                    .find("fees")
                    .orElseThrow()
                    .row()
                    .formerInputs())
            .contains("fees"));
    assertThat(server.mq(ADMIN, "sql apply fees --yes -e", script))
        .startsWith("4 ")
        .contains("read topic fees again");
    server.admin("sql delete fees --yes");
  }

  private static void sendLarge(String topic, int count) {
    byte[] noise = new byte[600_000];
    new Random(1).nextBytes(noise);
    String body = "{\"k\":\"a\",\"noise\":\"" + HexFormat.of().formatHex(noise) + "\"}";
    server.send(topic);
    try (EscrowClient client = server.connect()) {
      for (int i = 0; i < count; i++) {
        client.send(Outgoing.to(topic, body).orderedBy("a"));
      }
    }
  }

  private static void awaitTotal(String total) {
    SqlTestServer.eventually(
        () -> assertThat(server.bodies("totals")).endsWith("{'shop':'a','total':" + total + "}"));
  }

  @Test
  void aJobHasTheCurrentPermissionsOfItsOwner() {
    String script = "CREATE TABLE wages (n INT); INSERT INTO copies SELECT n FROM wages;";
    server.addUser("ann");
    server.send("wages", "{'n':1}");
    assertThat(server.mq("ann", "sql try -e", "SELECT * FROM wages")).startsWith("5 ");
    assertThat(server.mq("ann", "sql apply ann -e", script)).startsWith("5 ").contains("Group:ann");
    server.admin("acl allow ann Group:ann* All");
    assertThat(server.mq("ann", "sql apply ann -e", script))
        .startsWith("5 ")
        .contains("Topic:wages Sub, Topic:copies Pub");
    assertThat(server.mq("ann", "sql apply ann --as admin -e", script))
        .startsWith("5 ")
        .contains("ADMIN");
    server.admin("acl allow ann Topic:* All");
    assertThat(
            server.mq(
                "ann",
                "sql apply ann -e",
                "CREATE TABLE wages (n INT) WITH ('deliver-to' = 'scorer');"))
        .contains("ann may not use destination scorer");
    assertThat(server.mq("ann", "sql apply ann -e", script)).startsWith("0 ");
    server.awaitBodies("copies", "{'n':1}");
    assertThat(server.admin("sql apply ann --as ann -e", script)).contains("is unchanged");

    server.admin("acl deny ann Topic:wages Sub");
    server.send("wages", "{'n':2}");
    server.awaitJob("ann", "RETRYING", "Topic:wages");
    assertThat(server.bodies("copies")).hasSize(1);
    server.admin("acl allow ann Topic:wages Sub");
    server.awaitBodies("copies", "{'n':1}", "{'n':2}");

    // The owner needs no role to resume a parked task.
    server.send("wages", "broken", "{'n':3}");
    server.awaitJob("ann", "PARKED");
    server.addUser("viewer");
    server.admin("acl allow viewer Group:ann Get");
    assertThat(server.mq("ann", "sql show ann")).contains("does not fit table");
    for (String command : List.of("sql show ann", "sql list --json")) {
      assertThat(server.mq("viewer", command))
          .contains("withheld", "Topic:wages")
          .doesNotContain("does not fit table");
    }
    assertThat(server.mq("ann", "sql start ann")).startsWith("0 ");
    assertThat(server.admin("audit --subject ann")).contains("streams.resume");
    server.awaitJob("ann", "PARKED");
    assertThat(server.mq("ann", "sql apply ann --yes -e", "SET 'on-error' = 'skip'; " + script))
        .startsWith("0 ");
    server.awaitBodies("copies", "{'n':1}", "{'n':2}", "{'n':3}");
  }

  @Test
  @Tag("campaign")
  void aRejectedCallBlocksItsQueueUntilTheScriptAllowsDeadLetters() throws Exception {
    String script =
        "CREATE TABLE loans (id STRING) WITH ('deliver-to' = 'scorer', 'answers' = 'scores');";
    server.send("loans", "{'id':'1'}", "{'id':'bad'}", "{'id':'3'}");
    server.admin("sql apply risk -e", script);
    server.awaitJob("risk", "RETRYING", "status 422");
    assertThat(server.bodies("scores")).containsExactly("{'id':'1','score':7}");
    SqlTestServer.eventually(() ->
        assertThat(server.get("/api/v1/overview"))
            .contains("JOB_UNHEALTHY", "cannot deliver table"));
    assertThat(server.get("/actuator/prometheus"))
        .contains("escrowmq_job_unhealthy{name=\"risk\"} 1.0");

    server.admin("sql apply risk -e", "SET 'on-error' = 'dead-letter'; " + script);
    server.awaitBodies("scores", "{'id':'1','score':7}", "{'id':'3','score':7}");
    server.awaitBodies("%DLQ%risk-loans", "{'id':'bad'}");
    SqlTestServer.eventually(() ->
        assertThat(server.mq(ADMIN, "sql delete risk"))
            .contains("its state and 1 undelivered messages and dead letters?"));
    assertThat(server.request("DELETE", "/api/v1/jobs/risk", "")).contains("lose 1 undelivered");
    SqlTestServer.eventually(() ->
        assertThat(server.admin("sql show risk"))
            .contains("last rejection", "status 422: {\"id\":\"bad\""));

    // The function is called again and answers differently, but its first answers count.
    score = 8;
    String skipping = "SET 'on-error' = 'skip'; " + script;
    server.admin("sql stop risk");
    server.admin("sql apply risk -e", skipping);
    server
        .server()
        .node()
        .broker()
        .operations()
        .groups()
        .progress()
        .move("risk-loans", Map.of(new QueueId("loans", 0), 0L));
    server.admin("sql start risk");
    server.send("loans", "{'id':'4'}");
    server.awaitBodies(
        "scores", "{'id':'1','score':7}", "{'id':'3','score':7}", "{'id':'4','score':8}");

    // A reset and a new job of the same name deliver in a new epoch.
    server.admin("sql apply risk --reset --yes -e", skipping);
    SqlTestServer.eventually(() -> assertThat(server.bodies("scores")).hasSize(6));
    server.admin("sql delete risk --yes");
    server.admin("sql apply risk -e", skipping);
    SqlTestServer.eventually(() -> assertThat(server.bodies("scores")).hasSize(9));
    assertThat(server.mq(ADMIN, "sql apply risk-loans -e", TOTALS))
        .startsWith("4 ")
        .contains("belongs to another");
  }

  @Test
  void losingUnfinishedMessagesNeedsTheirConfirmedNumber() throws Exception {
    String path = "/api/v1/jobs/fines";
    String script =
        "SET 'on-error' = 'dead-letter'; CREATE TABLE tickets (id STRING) WITH ('deliver-to' = 'scorer');";
    server.send("tickets", "{'id':'bad-1'}", "{'id':'bad-2'}");
    server.admin("sql apply fines -e", script);
    server.awaitJob("fines", "\"deadLetters\":2", "\"group\":\"fines-tickets\",\"lag\":0");
    server.admin("sql stop fines");
    // A change waits until the worker has stopped.
    server.admin("sql apply fines -e", "/* stopped */ " + script);
    server.send("tickets", "{'id':'3'}");
    server.admin("dead-letter resend fines-tickets --all --yes");

    assertThat(server.get(path)).contains("\"deadLetters\":0");
    assertThat(server.request("DELETE", path, "")).contains("CONFIRMATION_REQUIRED", "lose 3 ");
    String reset =
        "{\"script\":\"" + script + "\",\"reset\":true,\"from\":\"%s\",\"preview\":true}";
    assertThat(server.request("PUT", path, reset.formatted("oldest"))).contains("\"unfinished\":0");
    assertThat(server.request("PUT", path, reset.formatted("now"))).contains("\"unfinished\":1");
    String other = script.replace("tickets", "warnings");
    String change = "{\"script\":\"" + other + "\"}";
    assertThat(server.request("PUT", path, change)).contains("CONFIRMATION_REQUIRED", "lose 3 ");
    assertThat(server.request("PUT", path + "?expected=2", change)).contains("MORE_THAN_EXPECTED");
    assertThat(server.mq(ADMIN, "sql apply fines -e", other))
        .contains("nothing was changed", "3 undelivered messages and dead letters");
    assertThat(server.admin("sql apply fines --yes -e", other))
        .contains("applied", "messages lost:    3 ");
    assertThat(server.request("DELETE", path, "")).isEmpty();
  }

  @Test
  @Tag("campaign")
  void aChangeThatAffectsUndeliveredResultsAsksFirst() {
    String script =
        """
        CREATE TABLE claims (id STRING);
        CREATE TABLE payouts (id STRING) WITH ('topic' = 'due', 'deliver-to' = 'scorer');
        INSERT INTO payouts SELECT id FROM claims;
        """;
    server.send("claims", "{'id':'bad'}");
    server.admin("sql apply insurer -e", script);
    server.awaitJob("insurer", "RETRYING", "status 422");

    for (String changed :
        List.of(script.replace("payouts", "refunds"), script.replace("due", "open"))) {
      assertThat(server.mq(ADMIN, "sql apply insurer -e", changed))
          .contains(
              "nothing was changed", "delivery of payouts", "undelivered messages in topic due");
    }
    assertThat(server.mq(ADMIN, "sql apply insurer --reset -e", script))
        .contains("nothing was changed", "delivered in addition");
    server.admin("sql delete insurer --yes");
  }

  @Test
  @Tag("campaign")
  void aRandomChangeIsRefusedOrTheTablesEqualARecount() throws SQLException {
    // The seed is always the same, because so few random changes could all be refused.
    changeRandomly(1, 1, 4);
  }

  @Test
  @Tag("campaign")
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void manyRandomChangesAreRefusedOrTheTablesEqualARecount() throws SQLException {
    // The server in this JVM would refuse escrowmq.seed as an unknown setting.
    changeRandomly(Long.getLong("jobs.seed", new Random().nextInt(1_000_000)), 4, 25);
  }

  private static void changeRandomly(long seed, int jobs, int changes) throws SQLException {
    System.out.println("seed " + seed);
    int accepted = 0;
    try (EscrowClient client = server.connect()) {
      for (int i = 0; i < jobs; i++) {
        accepted += new RandomJobChanges(server, client, books, seed + jobs + i).run(changes);
      }
    }
    assertThat(accepted).as("accepted changes").isGreaterThan(jobs * changes * 2 / 5);
  }

  @Test
  @Tag("campaign")
  void aDeadLetterHasItsCauseAndCannotUndoANewerValue() throws Exception {
    execute(
        "create table balances (account text primary key, n int constraint covered check (n > 0))");
    server.send(
        "balances",
        "{'account':'a','n':-1}",
        "{'account':'a','n':2}",
        "{'account':'b','n':3}",
        "{'account':'b','n':-4}");
    server.admin(
        "sql apply bank -e",
        "SET 'on-error' = 'dead-letter'; CREATE TABLE balances (account STRING, n INT, PRIMARY KEY (account) NOT ENFORCED) WITH ('deliver-to' = 'books');");
    SqlTestServer.eventually(() -> assertThat(server.bodies("%DLQ%bank-balances")).hasSize(2));
    assertThat(
            server
                .server()
                .node()
                .broker()
                .offsets()
                .look(new QueueId("%DLQ%bank-balances", 0), 0, 1)
                .getFirst()
                .propertiesText())
        .contains("EMQ_EXCEPTION_MESSAGE", "covered", "EMQ_ORIGINAL_PLACE");
    execute("alter table balances drop constraint covered");
    server.admin("dead-letter resend bank-balances --all --yes");
    SqlTestServer.eventually(() ->
        assertThat(
                text(books, "select string_agg(account || n, ' ' order by account) from balances"))
            .isEqualTo("a2 b-4"));
  }

  @Test
  void aDeliveryRepeatsTheRowsThatARestoreHasLostButNotForAnotherDestination() throws Exception {
    String script = "CREATE TABLE fees (n INT) WITH ('deliver-to' = 'books');";
    List<String> tables = List.of("fees", "escrow_inbox", "escrow_inbox_checkpoint");
    execute("create table fees (n int)");
    server.send("fees", "{'n':1}", "{'n':2}");
    server.admin("sql apply till -e", script);
    awaitFees(books, "1 2");
    execute(forEach(tables, "create table %1$s_backup as table %1$s;"));
    server.send("fees", "{'n':3}", "{'n':4}");
    awaitFees(books, "1 2 3 4");

    execute(forEach(tables, "delete from %1$s; insert into %1$s table %1$s_backup;"));

    server.send("fees", "{'n':5}");
    awaitFees(books, "1 2 3 4 5");
    assertThat(server.admin("recovery list")).contains("postgres.books");

    try (Connection archive = DriverManager.getConnection(postgres.url("archive"));
        Statement statement = archive.createStatement()) {
      statement.execute(TABLES + "create table fees (n int)");
      server.admin("sql apply till -e", script.replace("books", "archive"));
      SqlTestServer.eventually(() ->
          assertThat(
                  text(
                      archive,
                      "select max(tenant) from escrow_inbox_checkpoint where consumer_group = 'till-fees'"))
              .isEqualTo("/archive"));
      server.send("fees", "{'n':6}");
      awaitFees(archive, "6");
    }
    server.admin("sql delete till --yes");
  }

  private static String forEach(List<String> tables, String statement) {
    return tables.stream().map(statement::formatted).collect(Collectors.joining());
  }

  /** Waits until the rows are delivered and acknowledged. */
  private static void awaitFees(Connection database, String fees) {
    SqlTestServer.eventually(() -> {
      assertThat(text(database, "select string_agg(n::text, ' ' order by n) from fees"))
          .isEqualTo(fees);
      assertThat(server.get("/api/v1/jobs/till")).doesNotContainPattern("\"lag\":[1-9]");
    });
  }

  private static String text(Connection database, String query) throws SQLException {
    try (Statement statement = database.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      return String.valueOf(rows.next() ? rows.getString(1) : null);
    }
  }

  @Test
  @Tag("campaign")
  void aStoredLossyDeliveryCanBeAppliedAgainButNotReset() throws SQLException {
    execute("create table prices (n float8)");
    String script = "CREATE TABLE prices (n DOUBLE) WITH ('deliver-to' = 'books');";
    server.admin("sql apply shop -e", script);
    JobAdmin jobs = server.server().node().broker().operations().jobs();
    StoredJob job = jobs.find("shop").orElseThrow();
    jobs.remove("shop");
    jobs.put(job.withDeliveries(List.of(job.plan().deliveries().getFirst().withDeclarations(""))));
    execute("alter table prices alter n type int");
    server.admin("sql apply shop -e", script);
    assertThat(server.mq(ADMIN, "sql apply shop --reset --yes -e", script))
        .startsWith("2 ")
        .contains("would round");
    server.admin("sql delete shop --yes");
  }

  private static void execute(String sql) throws SQLException {
    try (Statement statement = books.createStatement()) {
      statement.execute(sql);
    }
  }

  @Test
  @Tag("campaign")
  void aJobShowsMissingTopicsAndCountsFailedAndLateRows() throws Exception {
    // The owner has no permission on meter-late.
    server.addUser("meters");
    server.admin("acl allow meters Group:meter Sub");
    server.admin("acl allow meters Topic:readings Sub");
    server.admin("acl allow meters Topic:per_minute Pub");
    server.admin(
        "sql apply meter --as meters --yes -e",
        """
        SET 'on-error' = 'skip';
        SET 'idle-after' = 'never';
        CREATE TABLE readings (ts TIMESTAMP(3), WATERMARK FOR ts AS ts);
        INSERT INTO per_minute SELECT COUNT(*) AS n
        FROM TUMBLE(TABLE readings, DESCRIPTOR(ts), INTERVAL '1' MINUTE) GROUP BY window_start, window_end;
        """);
    assertThat(server.admin("sql show meter")).containsPattern("missing topics: +readings");
    server.send("readings", "{'ts':'2024-01-01T00:00Z'}", "broken", "{'ts':'2024-01-01T00:05Z'}");
    server.awaitBodies("per_minute", "{'n':1}");
    server.send("readings", "{'ts':'2024-01-01T00:00Z'}");
    server.awaitJob("meter", "\"failed\":1,\"late\":1");
    assertThat(server.admin("sql show meter"))
        .contains("failed rows", "meter-late", "idle-after")
        .doesNotContain("missing topics");
    SqlTestServer.eventually(() ->
        assertThat(server.get("/api/v1/overview")).contains("LATE_EVENTS", "lack late events"));
    server.admin("sql stop meter");
  }

  @Test
  @Tag("campaign")
  void aDefectiveScriptIsRefusedButAStoredOneRunsWithAFinding() {
    String script =
        """
        CREATE TABLE legs (a TIMESTAMP(3), b TIMESTAMP(3), WATERMARK FOR a AS a);
        CREATE TABLE ends (a TIMESTAMP(3), b TIMESTAMP(3), WATERMARK FOR b AS b) WITH ('topic' = 'legs');
        INSERT INTO stops SELECT COUNT(*) AS n FROM TUMBLE(TABLE legs, DESCRIPTOR(a), INTERVAL '1' MINUTE) GROUP BY window_start, window_end;
        INSERT INTO arrivals SELECT 1 AS n FROM ends;
        """;
    assertThat(server.mq(ADMIN, "sql apply trips -e", script))
        .startsWith("2 ")
        .contains("WATERMARK");

    // The job is stored without the planner, as by a release that lacks the check.
    JobPlan plan =
        new JobPlan(
            List.of("legs"), List.of("stops", "arrivals", "trips-late"), List.of(), Map.of());
    server.send("legs", "{'a':'2024-01-01T00:00Z','b':'2024-01-01T00:01Z'}");
    server
        .server()
        .node()
        .broker()
        .operations()
        .jobs()
        .put(
            new StoredJob(
                "trips",
                1,
                script,
                ADMIN,
                0,
                "oldest",
                0,
                plan,
                List.of(),
                List.of(),
                JobControl.ACTIVE));
    server.awaitBodies("arrivals", "{'n':1}");
    SqlTestServer.eventually(
        () -> assertThat(server.get("/api/v1/overview")).contains("JOB_DEFECT"));
    assertThat(server.admin("sql show trips")).containsPattern("defect: .*WATERMARK");
    server.admin("sql stop trips");
  }

  @Test
  @Tag("campaign")
  void aStreamApplicationCannotTakeTheNameOfAJob() {
    server.admin(
        "sql apply mirror -e",
        "CREATE TABLE clicks (n INT); INSERT INTO mirrored SELECT n FROM clicks;");
    Topology topology = Topology.of("mirror");
    topology.stream("clicks", Format.text()).to("mirrored");
    try (EscrowClient client = server.connect()) {
      assertThatThrownBy(() -> Streams.over(client).start(topology).close())
          .hasMessageContaining("belongs to an SQL job");
    }
  }
}
