package io.escrowmq.compatibility;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Where a store is kept, and the settings of a server that uses it. */
enum Engine {
  COMMITLOG("commitlog"),
  ROCKSDB("rocksdb"),
  H2("jdbc"),
  POSTGRESQL("jdbc"),
  POSTGRESQL_PLAIN("jdbc"),
  /** Three shards, each with the contents that a broker keeps for itself. */
  POSTGRESQL_SHARDS("jdbc"),
  MARIADB("jdbc"),
  RAFT("raft");

  static final String USER = "admin";
  static final String SECRET = "admin-secret";

  /** The store knows its member by it. */
  private static final String MEMBER = "127.0.0.1:29870";

  /**
   * Nothing in a store is too old for these: neither its messages nor its transactions, which were
   * written years ago.
   */
  private static final List<String> COMMON =
      List.of(
          "--escrowmq.storage.retention.max-age=36500d",
          "--escrowmq.storage.decision-retention=36500d",
          "--escrowmq.transactions.max-age=3650d",
          "--escrowmq.security.audit-retention=36500d",
          "--escrowmq.mqtt.port=0",
          "--escrowmq.jobs.plan-timeout=2m",
          "--escrowmq.jobs.slice-timeout=5m",
          "--escrowmq.jobs.java-options=-XX:TieredStopAtLevel=1",
          "--escrowmq.security.enabled=true",
          "--escrowmq.security.admin-user=" + USER,
          "--escrowmq.security.admin-secret=" + SECRET);

  private final String type;

  Engine(String type) {
    this.type = type;
  }

  /** The one that a store is named after. */
  static Engine titled(String title) {
    return valueOf(title.toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  /** Also the name of its packed store. */
  String title() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  boolean isOnPostgres() {
    return this == POSTGRESQL || this == POSTGRESQL_PLAIN || this == POSTGRESQL_SHARDS;
  }

  /**
   * Only single servers open the HTTP port, so that the stores of clusters need no further port.
   */
  boolean hasHttpPort() {
    return this == COMMITLOG || this == ROCKSDB || this == H2 || this == POSTGRESQL;
  }

  int brokers() {
    return this == POSTGRESQL_SHARDS ? 3 : 1;
  }

  /**
   * What a server needs to open it.
   *
   * @param data folder of the server
   * @param database JDBC URL of the store on PostgreSQL or MariaDB; other engines ignore it
   */
  List<String> settings(Path data, String database) {
    List<String> settings = new ArrayList<>(COMMON);
    settings.add("--escrowmq.storage.type=" + type);
    if (hasHttpPort()) {
      settings.add("--escrowmq.http.port=0");
    }
    settings.addAll(StoredArchive.settings(data.getParent()));
    switch (this) {
      case COMMITLOG, ROCKSDB -> {}
      case H2 -> settings.add("--escrowmq.storage.jdbc.url=jdbc:h2:file:" + data.resolve("h2"));
      case POSTGRESQL -> settings.add("--escrowmq.storage.jdbc.url=" + database);
      case POSTGRESQL_PLAIN -> {
        settings.add("--escrowmq.storage.jdbc.url=" + database);
        settings.add("--escrowmq.storage.jdbc.dialect=" + title());
        settings.add("--escrowmq.cluster.shards=1"); // so that the tables of shards are there too
      }
      case MARIADB, POSTGRESQL_SHARDS -> {
        settings.add("--escrowmq.storage.jdbc.url=" + database);
        settings.add("--escrowmq.cluster.shards=" + brokers()); // creates the cluster tables
      }
      case RAFT -> {
        settings.add("--escrowmq.storage.raft.members=" + MEMBER);
        settings.add("--escrowmq.cluster.shards=1");
      }
    }
    if (type.equals("jdbc")) {
      // The stores are recorded concurrently, on a machine that may be slow.
      settings.add("--escrowmq.storage.jdbc.write-deadline=1m");
      if (this != H2 && this != POSTGRESQL) {
        settings.add("--escrowmq.cluster.lease=30s");
      }
    }
    return settings;
  }
}
