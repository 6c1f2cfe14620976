package io.escrowmq.clienttests;

import io.escrowmq.dev.ignite.DevIgnite;
import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The server under test. {@link #shared()} gives all classes of the module the same one; {@link
 * #own(String...)} gives a class a server that it may kill.
 *
 * <p>The server is the jar named by the system property {@code escrowmq.server.jar}, as a child
 * process, with its data and its log under {@code target/servers}. With {@code
 * escrowmq.test.address} the shared one is whatever name server answers there.
 */
final class ServerFixture implements BeforeAllCallback, AfterAllCallback {
  private static final String ADDRESS = "escrowmq.test.address";

  private static final List<String> SETTINGS =
      List.of(
          "--escrowmq.transactions.check-first=2s", "--escrowmq.transactions.check-interval=3s");

  /**
   * More settings of the server, separated by blanks, for example another storage engine. {@code
   * {data}} stands for the server's own folder, {@code {postgres}}, {@code {mariadb}} and {@code
   * {mysql}} for a schema of its own, and {@code {ignite}} for all settings of a store in Apache
   * Ignite.
   */
  private static final String MORE_SETTINGS = "escrowmq.test.settings";

  private final boolean shared;
  private final List<String> ownSettings;
  private ServerProcess process;
  private Path data;
  private boolean controlled;
  private String nameServer;

  private ServerFixture(boolean shared, List<String> ownSettings) {
    this.shared = shared;
    this.ownSettings = ownSettings;
  }

  static ServerFixture shared() {
    return new ServerFixture(true, List.of());
  }

  /** Returns a server for one test class, with these settings in addition to the common ones. */
  static ServerFixture own(String... settings) {
    return new ServerFixture(false, List.of(settings));
  }

  /** A server of the test class whose clock can be advanced. */
  static ServerFixture controlled() {
    ServerFixture fixture = own();
    fixture.controlled = true;
    return fixture;
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    String address = System.getProperty(ADDRESS, "");
    if (shared && !address.isEmpty()) {
      nameServer = address;
      return;
    }
    if (shared) {
      process =
          context
              .getRoot()
              .getStore(ExtensionContext.Namespace.create(ServerFixture.class))
              .computeIfAbsent(
                  "server",
                  key -> start(ServerProcess.newFolder("shared"), List.of()),
                  ServerProcess.class);
    } else {
      data = ServerProcess.newFolder(context.getRequiredTestClass().getSimpleName());
      process =
          controlled
              ? ServerProcess.startControlled(
                  ServerProcess.jar(), data, settings(data, ownSettings))
              : start(data, ownSettings);
    }
    nameServer = process.nameServer();
  }

  private static ServerProcess start(Path data, List<String> more) {
    return ServerProcess.startQuickly(ServerProcess.jar(), data, settings(data, more));
  }

  private static List<String> settings(Path data, List<String> more) {
    List<String> settings = new ArrayList<>(SETTINGS);
    for (String setting : System.getProperty(MORE_SETTINGS, "").split(" ", -1)) {
      if (setting.equals("{ignite}")) {
        settings.addAll(Ignite.CLUSTER.serverSettings(schemaOf(data)));
      } else if (!setting.isEmpty()) {
        settings.add(resolved(setting, data));
      }
    }
    settings.addAll(more);
    if (!settings.contains("--escrowmq.storage.type=ignite")) {
      // A server without the plug-in refuses its settings.
      settings.removeIf(setting -> setting.startsWith("--escrowmq.storage.ignite."));
    }
    return settings;
  }

  private static String resolved(String setting, Path data) {
    if (setting.contains("{postgres}")) {
      return setting.replace("{postgres}", Database.POSTGRES.url(schemaOf(data)));
    }
    if (setting.contains("{mariadb}")) {
      return setting.replace("{mariadb}", MariaDb.SERVER.url(schemaOf(data)));
    }
    if (setting.contains("{mysql}")) {
      return setting.replace("{mysql}", MySql.SERVER.url(schemaOf(data)));
    }
    return setting.replace("{data}", data.toString());
  }

  private static String schemaOf(Path data) {
    String folder = data.getParent().getFileName().toString().toLowerCase(Locale.ROOT);
    return "s" + folder.replaceAll("[^a-z0-9]", "_");
  }

  /** One PostgreSQL for all tests of a JVM, started by the first use; it ends with the JVM. */
  private static final class Database {
    static final DevPostgres POSTGRES = DevPostgres.start();
  }

  /** One MariaDB for all tests of a JVM. MariaDB must be installed. */
  private static final class MariaDb {
    static final DevMariaDb SERVER = DevMariaDb.start();
  }

  /** One Ignite node for all tests of a JVM. The cluster campaign of crash-tests uses three. */
  private static final class Ignite {
    static final DevIgnite CLUSTER = DevIgnite.start(1);
  }

  /** One MySQL for all tests of a JVM. MySQL must be installed. */
  private static final class MySql {
    static final DevMySql SERVER = DevMySql.start();
  }

  @Override
  public void afterAll(ExtensionContext context) {
    if (!shared && process != null) {
      process.stop();
    }
  }

  /** The name server's {@code host:port}. */
  String nameServer() {
    return nameServer;
  }

  /** The address of an own server's REST API, for example {@code http://127.0.0.1:8080}. */
  String http() {
    return owned().http();
  }

  /** Kills an own server with SIGKILL. */
  void kill() {
    owned().kill();
  }

  /** Stops an own server as an operator does, and starts it again. */
  void stopAndStart() {
    owned().stop();
    owned().restart();
  }

  /**
   * Stops the server, and starts it with these settings instead of its previous additional
   * settings.
   */
  void stopAndStartWith(String... settings) {
    owned().stop();
    owned().restart(settings(data, List.of(settings)));
  }

  /** Starts a killed server again, on the same data and the same ports. */
  void restart() {
    owned().restart();
  }

  /** The last lines that an own server printed. */
  String logTail() {
    return owned().logTail();
  }

  ServerProcess owned() {
    if (shared) {
      throw new IllegalStateException(
          "Other tests use this server; a test that kills takes ServerFixture.own().");
    }
    return process;
  }
}
