package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The servers of {@link RetentionCampaignIT} and {@link ArchiveCampaignIT}, with one broker on any
 * engine.
 */
interface RetentionServers extends AutoCloseable {

  static RetentionServers start(String engine, Path directory, long maxBytes, String... more) {
    List<String> settings =
        new ArrayList<>(
            List.of(
                "--escrowmq.storage.retention.max-bytes=" + maxBytes + "B",
                "--logging.level.io.escrowmq.broker.retention=debug",
                "--logging.level.io.escrowmq.broker.compaction=debug"));
    settings.addAll(List.of(more));
    String frequent = "--escrowmq.storage." + engine + ".retention-interval-ms=2000";
    if (engine.equals("raft")) {
      settings.add(frequent);
      return new Replicated(
          ReplicatedServers.start(directory, 1, settings.toArray(String[]::new)), directory);
    }
    settings.add("--escrowmq.storage.type=" + engine);
    Optional<DevPostgres> database =
        engine.equals("jdbc") ? Optional.of(DevPostgres.start()) : Optional.empty();
    database.ifPresent(it -> settings.add("--escrowmq.storage.jdbc.url=" + it.url("retention")));
    Path data = directory.resolve("data");
    return new Single(
        ServerProcess.startQuickly(ServerProcess.jar(), data, settings),
        data,
        database,
        settings,
        frequent);
  }

  String nameServers();

  /** Returns the server that has the broker. */
  ServerProcess leader();

  /**
   * Starts a killed server.
   *
   * @param frequentPasses whether retention and compaction must run every few seconds
   */
  void restart(ServerProcess killed, boolean frequentPasses);

  /** Returns the disk space of the store, or of its largest replica. */
  long diskBytes() throws IOException, SQLException;

  @Override
  void close();

  /** Returns the allocated size. Files that the server deletes during the count are left out. */
  static long allocatedBytes(Path directory) throws IOException {
    Process du =
        new ProcessBuilder("du", "-sk", directory.toString())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try (InputStream output = du.getInputStream()) {
      return 1024 * Long.parseLong(new String(output.readAllBytes(), UTF_8).split("\\s", 2)[0]);
    }
  }

  static long databaseBytes(DevPostgres database) throws SQLException {
    try (Connection connection = DriverManager.getConnection(database.url("retention"));
        Statement statement = connection.createStatement();
        ResultSet size = statement.executeQuery("SELECT pg_database_size(current_database())")) {
      size.next();
      return size.getLong(1);
    }
  }

  /** One server, on files or on PostgreSQL. */
  record Single(
      ServerProcess leader,
      Path data,
      Optional<DevPostgres> database,
      List<String> settings,
      String frequentSetting)
      implements RetentionServers {
    @Override
    public String nameServers() {
      return leader.nameServer();
    }

    @Override
    public void restart(ServerProcess killed, boolean frequentPasses) {
      // A database is checked against the size limit only in the periodic passes.
      killed.restart(
          frequentPasses || database.isPresent()
              ? Stream.concat(settings.stream(), Stream.of(frequentSetting)).toList()
              : settings);
    }

    @Override
    public long diskBytes() throws IOException, SQLException {
      return database.isEmpty() ? allocatedBytes(data) : databaseBytes(database.get());
    }

    @Override
    public void close() {
      leader.close();
      database.ifPresent(DevPostgres::close);
    }
  }

  /** Three members. Each can be the next leader, so all have frequent passes. */
  record Replicated(ReplicatedServers members, Path directory) implements RetentionServers {
    @Override
    public String nameServers() {
      return members.nameServers();
    }

    @Override
    public ServerProcess leader() {
      return members.server(members.serverOf(0));
    }

    @Override
    public void restart(ServerProcess killed, boolean frequentPasses) {
      killed.restart();
      members.awaitWell();
    }

    @Override
    public long diskBytes() throws IOException {
      long largest = 0;
      for (int member = 0; member < ReplicatedServers.MEMBERS; member++) {
        largest = Math.max(largest, allocatedBytes(directory.resolve("server-" + member)));
      }
      return largest;
    }

    @Override
    public void close() {
      members.close();
    }
  }
}
