package io.escrowmq.storage.jdbc;

import io.escrowmq.dev.mariadb.DevGalera;
import io.escrowmq.dev.mariadb.DevMariaDb;
import java.nio.file.Path;

/** One MariaDB and one Galera cluster for all tests of a JVM, with a database per store. */
final class MariaDbServer {

  private MariaDbServer() {}

  /** The URL of the database that belongs to this store; it is created if need be. */
  static String urlFor(Path store) {
    return Running.SERVER.url(PostgresServer.schemaOf(store));
  }

  /** Like {@link #urlFor}, on the Galera cluster, with the given node first in the URL. */
  static String galeraUrlFor(Path store, int node) {
    return Cluster.GALERA.url(node % DevGalera.NODES, PostgresServer.schemaOf(store));
  }

  static DevGalera galera() {
    return Cluster.GALERA;
  }

  /** Runs a script as the administrator. */
  static void execute(String url, String script) {
    PostgresServer.execute(url + "&allowMultiQueries=true", script);
  }

  /** Started by the first use; it ends with the JVM. */
  private static final class Cluster {
    private static final DevGalera GALERA = DevGalera.start();
  }

  /** Started by the first use; it ends with the JVM. */
  private static final class Running {
    private static final DevMariaDb SERVER = DevMariaDb.start();
  }
}
