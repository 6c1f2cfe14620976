package io.escrowmq.benchmarks.scaleout;

import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import io.escrowmq.dev.postgres.DevPostgres;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The running databases and servers of a {@link JdbcTopology}. */
final class JdbcProcesses implements ClusterProcesses {

  private static final int SERVERS = 2;
  private static final String SCHEMA = "escrowmq";
  private static final Duration GROWTH_TIMEOUT = Duration.ofMinutes(2);

  /**
   * The tables of all shards' schemas, with indexes and long values, without the write-ahead log.
   */
  private static final String TABLE_BYTES =
      """
      select sum(pg_total_relation_size(oid)) from pg_class
      where relkind = 'r' and starts_with(relnamespace::regnamespace::text, current_schema())
      """;

  private final JdbcTopology topology;
  private final List<DevPostgres> databases = new ArrayList<>();
  private final RigCluster cluster = new RigCluster();

  JdbcProcesses(JdbcTopology topology) {
    this.topology = topology;
  }

  @Override
  public void start(Path home, String topic) throws IOException, InterruptedException {
    for (int machine = 0; machine < machines(); machine++) {
      databases.add(DevPostgres.start(new PortBlock(machine).port(0), Map.of()));
    }
    for (int server = 0; server < SERVERS; server++) {
      cluster.launch(home, machines() + server, settings());
    }
    cluster.awaitHealthy();
    for (int machine = 1; machine < machines(); machine++) {
      addDatabase(nameOf(machine), (machine + 1) * shardsPerDatabase());
    }
    cluster.createTopic(topic);
  }

  private List<String> settings() {
    List<String> settings = new ArrayList<>();
    settings.add("--escrowmq.storage.type=jdbc");
    settings.add("--escrowmq.cluster.shards=" + shardsPerDatabase());
    for (int machine = 0; machine < machines(); machine++) {
      String key = machine == 0 ? "url" : "databases." + nameOf(machine) + ".url";
      settings.add("--escrowmq.storage.jdbc." + key + "=" + databases.get(machine).url(SCHEMA));
    }
    settings.addAll(topology.settings());
    return settings;
  }

  private void addDatabase(String name, int totalShards) throws IOException, InterruptedException {
    RigServer server = cluster.first();
    server.changePlacement("{\"kind\":\"ADD_DATABASE\",\"database\":\"%s\"}".formatted(name));
    server.changePlacement(
        "{\"kind\":\"GROW\",\"database\":\"%s\",\"shards\":%s}".formatted(name, totalShards));
    List<String> shards =
        ServerPoller.poll(GROWTH_TIMEOUT, cluster::serversOfShards, it -> it.size() == totalShards);
    if (shards.size() != totalShards) {
      throw new IOException(
          "the cluster lists %s of %s shards".formatted(shards.size(), totalShards));
    }
    cluster.awaitHealthy();
  }

  private static String nameOf(int machine) {
    return "db" + (machine + 1);
  }

  private int shardsPerDatabase() {
    return ClusterTopology.SHARDS / machines();
  }

  @Override
  public int machines() {
    return topology.databases();
  }

  @Override
  public int copies() {
    return 1;
  }

  @Override
  public List<RigCluster> clusters() {
    return List.of(cluster);
  }

  @Override
  public long cpuNanos() {
    return cluster.cpuNanos()
        + databases.stream()
            .mapToLong(database -> BenchmarkProcesses.cpuNanosWithChildren(database.process()))
            .sum();
  }

  @Override
  public List<Long> storedBytes() throws IOException {
    List<Long> bytes = new ArrayList<>();
    for (DevPostgres database : databases) {
      try (Connection connection = DriverManager.getConnection(database.url(SCHEMA));
          Statement statement = connection.createStatement();
          ResultSet row = statement.executeQuery(TABLE_BYTES)) {
        row.next();
        bytes.add(row.getLong(1));
      } catch (SQLException e) {
        throw new IOException("the size of a database's tables cannot be read", e);
      }
    }
    return bytes;
  }

  @Override
  public void close() {
    cluster.close();
    databases.forEach(DevPostgres::close);
  }
}
