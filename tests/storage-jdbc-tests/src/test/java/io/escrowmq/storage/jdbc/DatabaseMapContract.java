package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.storage.ShardLeases.ShardLease;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.placement.PlacementChange;
import io.escrowmq.spi.storage.placement.PlacementPlan;
import io.escrowmq.storage.jdbc.MappedDatabases.Backup;
import io.escrowmq.storage.jdbc.MappedDatabases.Database;
import io.escrowmq.storage.jdbc.MappedDatabases.Server;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import io.escrowmq.storage.jdbc.placement.DatabaseMap;
import io.escrowmq.storage.jdbc.placement.DatabaseScripts;
import io.escrowmq.storage.jdbc.placement.ShardGrants;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the map of a cluster with several databases, each of which is a schema here. */
abstract class DatabaseMapContract {
  private static final Path NO_DIRECTORY = Path.of("");

  @TempDir Path directory;

  /** Bound but not listening, so that its port refuses connections. */
  private final Socket closedPort = new Socket();

  private Database home;
  private Database east;

  abstract String vendor();

  abstract DatabaseEngine engine();

  /** Runs a script as the administrator of the database of a store. */
  abstract void administer(Path store, String script);

  /** Returns the statement that creates a user with the password {@code secret} and no rights. */
  abstract String createUser(String name);

  @BeforeEach
  void install() throws IOException {
    closedPort.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    home = database("home").install("production");
    east = database("east");
    start(Map.of("home", home));
  }

  @AfterEach
  void closePort() throws IOException {
    closedPort.close();
  }

  @Test
  void aClusterKeepsTheFirstFormatUntilItAddsADatabase() {
    Server server = start(both(), directory);
    server.configure("west", down(east));
    server.grow(2, "home");
    PlacementPlan plan = server.placement().plan(new PlacementChange.AddDatabase("east"));

    assertThat(home.version()).isEqualTo(1);
    assertThatThrownBy(() -> home.numbers("select 1 from mq_map")).hasMessageContaining("mq_map");
    assertThatThrownBy(east::version).hasMessageContaining("mq_cluster");
    assertThat(directory.resolve("database-map")).doesNotExist();

    assertThat(server.add("east")).isEqualTo(plan);
    assertThat(server.add("east").addedMembers()).isEmpty();
    server.grow(3, "east");

    assertThat(List.of(home.version(), east.version())).containsOnly(2);
    assertThat(home.leases()).containsExactly(0, 1);
    assertThat(east.leases()).containsExactly(2);
    assertThat(start(both()).map()).isEqualTo(server.map());
    assertThat(server.placement().report().orElseThrow().shardsOf("east")).containsExactly(2);
  }

  @Tag("campaign")
  @Test
  void aServerStartsWithEitherDatabaseDownButNotWithoutItsSettings() {
    Server first = grown(directory);
    east.expireContacts();

    assertThat(start(Map.of("home", down(home), "east", east)).map()).isEqualTo(first.map());
    Server second = start(Map.of("home", home, "east", down(east)));
    assertThat(second.map()).isEqualTo(first.map());
    assertRefused(() -> second.grow(3, "home"), "the database east", "is up");
    assertRefused(() -> start(Map.of("home", home)), "no settings", "databases.east.url");
    assertRefused(
        () -> start(Map.of("home", down(home), "east", down(east)), directory),
        "cannot be opened",
        "is up");
  }

  @Tag("campaign")
  @Test
  void aHigherSettingAddsShardsAtHomeAndRecreatesNone() {
    grown(directory);

    Server waiting =
        new Server(Map.of("home", home, "east", down(east)), directory, TimeSource.system(), 3);
    assertThat(waiting.map().shardCount()).isEqualTo(2);
    Server server = new Server(both(), directory, TimeSource.system(), 3);

    assertThat(server.map().shardDatabases()).containsExactly("home", "east", "home");
    assertThat(home.leases()).containsExactly(0, 2);
    assertThatThrownBy(() -> home.numbers("select 1 from %s_1.mq_schema".formatted(home.schema())))
        .isInstanceOf(RuntimeException.class);
  }

  @Tag("campaign")
  @Test
  void onlyADatabaseWithoutShardsIsDeletedAndItCanReturn() {
    Database west = database("west");
    Server server = grown(directory);
    server.configure("west", west);
    server.add("west");

    assertRefused(() -> server.delete("east"), "stores the shards [1]", "without shards");
    assertRefused(() -> server.grow(2, "west"), "already has 2", "total number");
    assertRefused(() -> server.grow(3, "north"), "no database north", "database add");
    server.configure("west", down(west));
    // After a restore of home, only the silent database might know that it has shards.
    assertThatThrownBy(() -> server.delete("west")).hasMessageContaining("west");
    assertThat(server.map().names()).contains("west");
    Database replacement = database("replacement");
    replacement.run(
        DatabaseScripts.tables(vendor(), replacement.schema(), "west")
            + DatabaseScripts.replacement(vendor(), "west"));
    server.configure("west", replacement);
    server.delete("west");
    assertThat(start(both()).map().names()).containsExactly("home", "east");

    server.configure("north", west);
    server.add("north");
    server.grow(3, "north");
    assertThat(west.leases()).containsExactly(2);
  }

  @Test
  void anAdditionRefusesEveryDatabaseThatIsInUse() {
    Database other = database("other").install("another cluster");
    Server server = start(Map.of("home", home, "east", east));

    assertAddRefused(server, home, "is the cluster's database home");
    assertAddRefused(server, other, "has a store that is not part of this cluster");
    assertAddRefused(
        server,
        other.with("url", other.url().replace(other.schema(), other.schema() + "_0")),
        "has a store");
    assertThat(List.of(home.version(), other.version())).containsOnly(1);

    server.add("east");
    Database otherEast = database("other-east");
    start(Map.of("home", other, "east", otherEast)).add("east");
    assertAddRefused(server, home, "is the cluster's database home");
    assertAddRefused(server, east, "is the cluster's database east");
    assertAddRefused(server, otherEast, "belongs to the cluster");
    assertThat(server.map().names()).containsExactly("home", "east");
  }

  @Test
  void aGrowthWaitsForAllServers() {
    String register = "insert into mq_server values ('%s', '', '', true, 9000000000000)";
    Server server = new Server(both(), NO_DIRECTORY, new FastTime(() -> {}), 1);
    home.run(register.formatted("new/0123456789ab"));
    server.add("east");
    assertRefused(() -> server.grow(2, "east"), "new/0123456789ab", "databases.east.url");
    east.run(register.formatted("new/0123456789ab"));
    assertThat(server.grow(2, "east").newShards()).hasSize(1);
  }

  @Test
  void wrongUrlsAreRefusedAtAStartAndWhileRunning() {
    Server server = grown(directory);
    Database empty = database("empty");
    Database other = database("other").install("another cluster");

    for (Path data : List.of(directory, NO_DIRECTORY)) {
      assertRefused(
          () -> start(Map.of("home", east, "east", home), data),
          "is the cluster's database east",
          "jdbc.url");
      assertRefused(
          () -> start(Map.of("home", home, "east", home), data),
          "is the cluster's database home",
          "east.url");
      assertRefused(
          () -> start(Map.of("home", home, "east", empty), data),
          "lacks the shards [1]",
          "--replacement");
      assertRefused(
          () -> start(Map.of("home", empty, "east", east), data),
          "lacks the shards [0]",
          "--replacement");
      assertRefused(
          () -> start(Map.of("home", home, "east", other), data),
          "belongs to the cluster",
          "east.url");
    }
    assertRefused(
        () -> start(Map.of("home", other, "east", east), directory),
        "belongs to the cluster",
        "database-map");
    server.configure("east", empty);
    assertRefused(() -> server.admit("east"), "lacks the shards [1]", "restore a backup");
    server.admit("home");
    assertThatThrownBy(empty::version).hasMessageContaining("mq_cluster");
  }

  @Test
  void theOtherCopiesRepairAHomeFromBeforeTheMap() throws IOException {
    Backup before = home.backup();
    Server running = grown(directory);
    Path file = directory.resolve("database-map");

    home.restore(before);
    running.admit("home");
    assertThat(home.version()).isEqualTo(2);

    restoreWhileStopped(home, before);
    assertThat(start(Map.of("home", home, "east", down(east)), directory).map())
        .isEqualTo(running.map());

    restoreWhileStopped(home, before);
    Files.writeString(file, "damaged");
    assertThat(new Server(both(), directory, TimeSource.system(), 2).map())
        .isEqualTo(running.map());
    assertThat(home.leases()).containsExactly(0);

    restoreWhileStopped(home, before);
    TimeSource time = new FastTime(() -> {});
    Server unaware = new Server(Map.of("home", home, "east", down(east)), NO_DIRECTORY, time, 2);
    assertThat(home.leases()).containsExactly(0);
    unaware.configure("east", east);
    time.sleep(Duration.ofMinutes(1));
    unaware.admit("home");
    await().atMost(Duration.ofMinutes(1)).until(unaware::map, running.map()::equals);
  }

  @Test
  void noShardIsCreatedWhileASilentDatabaseMayHaveTheOnlyMap() {
    Backup before = home.backup();
    DatabaseMap map = grown(NO_DIRECTORY).map();
    restoreWhileStopped(home, before);
    Server unaware = start(Map.of("home", home, "east", down(east), "west", database("west")));

    assertRefused(() -> unaware.grow(2, "home"), "the database east", "databases.east");
    assertRefused(() -> unaware.add("west"), "the database east", "databases.east");

    assertThat(home.leases()).containsExactly(0);
    unaware.configure("east", east);
    unaware.grow(2, "east");
    assertThat(unaware.map()).isEqualTo(map);
  }

  @Test
  void anEmptyHomeBecomesNoClusterWhileAnotherDatabaseIsDown() {
    grown(NO_DIRECTORY);
    Database empty = database("empty");

    assertRefused(
        () -> start(Map.of("home", empty, "east", down(east))),
        "the database east",
        "databases.east");

    assertThatThrownBy(empty::version).hasMessageContaining("mq_cluster");
  }

  @Test
  void aShardThatARestoreHasLostWaitsForAPerson() {
    Server server = start(both());
    server.add("east");
    Backup before = east.backup();
    server.grow(2, "east");

    restoreWhileStopped(east, before);
    east.dropShard(1);
    Server restarted = new Server(both(), NO_DIRECTORY, TimeSource.system(), 2);
    restarted.grow(2, "east");

    assertThat(restarted.map()).isEqualTo(server.map());
    Map<String, String> options = new HashMap<>(home.options());
    options.put("databases.east.url", east.url());
    StorageSettings settings = StorageSettings.defaults(directory).withOptions(options);
    try (SharedStore store =
        new JdbcStorageProvider().share(settings, StorageContext.system(), 2).orElseThrow()) {
      ShardLease lease = store.leases().acquire(1, "a", Duration.ofMinutes(1)).orElseThrow();
      assertRefused(
          () -> store.open(lease).close(),
          "tables of shard 1 are missing",
          "--database east --add-shard 1");
      east.run(SchemaManager.shardScript(vendor(), east.schema(), 1));
      store.open(lease).close();
    }
    assertThat(east.leases()).containsExactly(1);
  }

  @Tag("campaign")
  @Test
  void anAdministratorCanReplaceALostDatabase() {
    Server server = grown(directory);
    Database replacement = database("replacement");
    String script =
        DatabaseScripts.tables(vendor(), replacement.schema(), "east")
            + DatabaseScripts.replacement(vendor(), "east");
    replacement.run(script + script);

    assertRefused(
        () -> start(Map.of("home", replacement, "east", east)),
        "is the cluster's database east",
        "jdbc.url");
    home.expireContacts();
    Server restarted = start(Map.of("home", home, "east", replacement));

    assertThat(restarted.map()).isEqualTo(server.map());
    assertThat(replacement.leases()).containsExactly(1);
    assertRefused(
        () -> restarted.requireTables(1), "tables of shard 1 are missing", "--add-shard 1");
  }

  @Tag("campaign")
  @Test
  void aChangeThatWasKilledIsRepeatedOrFinished() {
    Backup unmapped = home.backup();
    start(both()).add("east");
    // Killed after the new database got its identity, and before the commit at home.
    restoreWhileStopped(home, unmapped);
    east.run("update mq_map set generation = 0; delete from mq_database; delete from mq_shard");
    Server server = start(both());
    assertThat(server.map().isStored()).isFalse();
    server.add("east");

    // Killed after the tables of the shard were created, and before the commit.
    Backup homeBefore = home.backup();
    Backup eastBefore = east.backup();
    server.grow(2, "east");
    restoreWhileStopped(home, homeBefore);
    restoreWhileStopped(east, eastBefore);
    assertThat(start(both()).grow(2, "east").newShards()).hasSize(1);

    // Killed after the commit, and before the copy.
    restoreWhileStopped(east, eastBefore);
    assertThat(start(both()).map().shardsOf("east")).containsExactly(1);
    assertThat(east.leases()).containsExactly(1);
  }

  @Test
  void twoOperatorsAtOnceNeverShareADatabaseOrAShard() {
    Map<String, Database> databases = Map.of("home", home, "east", east, "twin", east);
    Server one = start(databases);
    Server two = start(databases);

    assertThat(together(() -> one.add("east"), () -> two.add("twin")))
        .containsExactlyInAnyOrder(true, false);
    String name = start(databases).map().names().getLast();
    together(() -> one.grow(2, name), () -> two.grow(2, "home"));

    assertThat(Stream.concat(home.leases().stream(), east.leases().stream()))
        .containsExactlyInAnyOrder(0, 1);
    assertThat(start(databases).map().generation()).isEqualTo(2);
  }

  @Tag("campaign")
  @Test
  void twoHistoriesOfTheMapAreNotMerged() {
    Backup unmapped = home.backup();
    grown(NO_DIRECTORY);
    restoreWhileStopped(home, unmapped);
    start(Map.of("home", home)).grow(2, "");
    home.run("update mq_lease set epoch = 1");

    assertRefused(() -> start(both()), "disagree on the map", "Restore");
    home.restore(unmapped);
    assertThat(start(both()).map().shardsOf("east")).containsExactly(1);
  }

  @Test
  void aCopyIsRefusedBesideItsRunningOriginalAndAfterItsNewIds() {
    Server production = grown(directory);
    Database homeCopy = copy(home, database("home-copy").install("production"));
    Database eastCopy = copy(east, database("east-copy"));
    Runnable round = () -> production.admit("home", "east");
    List<Map<String, Database>> mixed =
        List.of(Map.of("home", homeCopy, "east", east), Map.of("home", home, "east", eastCopy));

    for (Map<String, Database> databases : mixed) {
      round.run();
      round.run();
      assertRefused(
          () -> new Server(databases, NO_DIRECTORY, new FastTime(round), 1),
          "one of the two is a copy",
          "staging");
    }
    Server second = start(both());
    second.configure("east", eastCopy);
    round.run();
    second.admit("home");
    assertRefused(() -> second.admit("east"), "one of the two is a copy", "east.url");

    Server command = start(Map.of("home", homeCopy, "east", eastCopy));
    homeCopy.put(0, "shard-history", "id-salt", "staging");
    Backup beforeIds = eastCopy.backup();
    command.placement().recordIds();
    // The command is killed after its commit at home, and before the copy.
    eastCopy.restore(beforeIds);
    eastCopy.run("update mq_map set next_cluster_id = '%s'".formatted(command.map().clusterId()));
    homeCopy.expireContacts();

    assertThat(start(Map.of("home", homeCopy, "east", eastCopy)).map().clusterId())
        .isNotEqualTo(production.map().clusterId());
    mixed.forEach(it -> assertRefused(() -> start(it), "belongs to the cluster", "new-ids"));
    assertRefused(
        () -> start(Map.of("home", homeCopy, "east", eastCopy), directory),
        "belongs to the cluster",
        "database-map");
  }

  @Test
  void aServerAcceptsAnAddedDatabaseThatAnotherServerHasBegunToUseMeanwhile() {
    Server adding = start(both());
    Server slow = start(both());
    Server fast = start(both());
    adding.add("east");

    slow.admit("home");
    fast.admit("home", "east");
    slow.admit("east");

    assertThat(east.numbers("select count(*) from mq_contact")).containsExactly(3);
  }

  @Test
  void anInvalidNameIsRefusedWithTheRuleForNames() {
    assertRefused(() -> start(both()).add("East"), "'East' is not a valid name", "lower-case");
  }

  @Test
  void aServerWithoutAHomeJoinsNoClusterWhoseHomeIsUp() {
    Server production = grown(directory);
    Runnable round = () -> production.admit("home", "east");
    Map<String, Database> staging = Map.of("home", down(database("home-copy")), "east", east);
    round.run();

    assertRefused(
        () -> new Server(staging, NO_DIRECTORY, new FastTime(round), 1),
        "cannot be opened",
        "is up");

    // The data directory proves that a server belongs to the cluster.
    Map<String, Database> cutOff = Map.of("home", down(home), "east", east);
    assertThat(new Server(cutOff, directory, new FastTime(round), 1).map())
        .isEqualTo(production.map());
    Runnable outage = () -> east.run("update mq_contact set reached = 'east'");
    assertThat(new Server(cutOff, NO_DIRECTORY, new FastTime(outage), 1).map())
        .isEqualTo(production.map());
  }

  @Tag("campaign")
  @Test
  void aDatabaseAtANewAddressIsAcceptedWhenTheFormerIsSilent() {
    grown(directory).admit("home", "east", "home");
    Database moved = copy(east, database("moved"));

    Server server =
        new Server(
            Map.of("home", home, "east", moved), directory, new FastTime(home::expireContacts), 1);

    server.admit("home", "east");
    assertThat(server.map().shardsOf("east")).containsExactly(1);
  }

  @Test
  void theScriptsAreAllThatAUserWithoutDdlRightsNeeds() throws SQLException {
    String user = home.schema().substring(0, 20);
    Path store = directory.resolve("home");
    administer(store, createUser(user) + ShardGrants.script(vendor(), home.schema(), 0, user));
    // The grants that a cluster with one database needs.
    administer(
        store,
        DatabaseScripts.grants(vendor(), home.schema(), user)
            .lines()
            .filter(line -> !line.matches(".*mq_(map|database|shard|contact).*"))
            .map(line ->
                line.contains("mq_cluster") ? line.replace(", insert, update, delete", "") : line)
            .reduce("", String::concat));
    administer(store, tablesAndGrants(east, "east", user));
    Server server = start(Map.of("home", as(user, home), "east", as(user, east)));
    server.admit("home");

    assertRefused(
        () -> server.add("east"), "the database home", "--database home --grant-to " + user);
    administer(store, tablesAndGrants(home, "home", user).repeat(2));
    assertThat(home.version()).isEqualTo(1);
    server.add("east");
    assertRefused(() -> server.grow(2, "east"), "shard 1 lacks tables", "--add-shard 1 --grant-to");
    administer(
        store,
        SchemaManager.shardScript(vendor(), east.schema(), 1)
            + ShardGrants.script(vendor(), east.schema(), 1, user));
    server.grow(2, "east");

    server.requireTables(1);
    assertThat(as(user, east).leases()).containsExactly(1);
  }

  private String tablesAndGrants(Database database, String name, String user) {
    return DatabaseScripts.tables(vendor(), database.schema(), name)
        + DatabaseScripts.grants(vendor(), database.schema(), user);
  }

  private static Database as(String user, Database database) {
    return database
        .with("url", database.url().replaceAll("(?<=[?&])(user|password)=[^&]*&?", ""))
        .with("username", user)
        .with("password", "secret")
        .with("schema", "validate");
  }

  final Database database(String name) {
    Path store = directory.resolve(name);
    return new Database(vendor(), PostgresServer.schemaOf(store), engine().options(store));
  }

  private Database down(Database database) {
    String url =
        database.url().replaceFirst("//[^/]+/", "//127.0.0.1:" + closedPort.getLocalPort() + "/");
    return database.with("url", url).with("own-timeout-ms", "0");
  }

  private Database copy(Database original, Database target) {
    target.restore(original.backup());
    return target;
  }

  private Map<String, Database> both() {
    return Map.of("home", home, "east", east);
  }

  /** Returns a server of a cluster with shard 0 at home, and shard 1 in the database east. */
  private Server grown(Path data) {
    Server server = start(both(), data);
    server.add("east");
    server.grow(2, "east");
    return server;
  }

  private void restoreWhileStopped(Database database, Backup backup) {
    Stream.of(home, east).filter(it -> it.version() > 1).forEach(Database::expireContacts);
    database.restore(backup);
  }

  static Server start(Map<String, Database> databases) {
    return start(databases, NO_DIRECTORY);
  }

  private static Server start(Map<String, Database> databases, Path data) {
    return new Server(databases, data, TimeSource.system(), 1);
  }

  /** Returns whether each change was accepted. */
  private static List<Boolean> together(Runnable... changes) {
    return Stream.of(changes)
        .map(change ->
            CompletableFuture.supplyAsync(() -> isAccepted(change), Thread::startVirtualThread))
        .toList()
        .stream()
        .map(CompletableFuture::join)
        .toList();
  }

  private static boolean isAccepted(Runnable change) {
    try {
      change.run();
      return true;
    } catch (StorageException e) {
      assertThat(e.kind()).as(e.getMessage()).isEqualTo(StorageException.Kind.USER);
      return false;
    }
  }

  static void assertAddRefused(Server server, Database database, String cause) {
    server.configure("west", database);
    assertRefused(
        () -> server.placement().plan(new PlacementChange.AddDatabase("west")), cause, "west.url");
    assertRefused(() -> server.add("west"), cause, "west.url");
  }

  private static void assertRefused(ThrowingCallable call, String cause, String remedy) {
    assertThatThrownBy(call)
        .hasMessageContaining(cause)
        .isInstanceOfSatisfying(
            StorageException.class, e -> assertThat(e.remedy()).contains(remedy));
  }

  /**
   * A clock that only sleeping advances, and then quickly. An action runs in place of each sleep.
   */
  private record FastTime(Runnable meanwhile, AtomicLong elapsedNs) implements TimeSource {
    FastTime(Runnable meanwhile) {
      this(meanwhile, new AtomicLong());
    }

    @Override
    public long nowMs() {
      return steadyMs();
    }

    @Override
    public long nanos() {
      return elapsedNs.get();
    }

    @Override
    public boolean sleep(Duration duration) {
      meanwhile.run();
      elapsedNs.addAndGet(duration.multipliedBy(10).toNanos());
      return true;
    }
  }
}
