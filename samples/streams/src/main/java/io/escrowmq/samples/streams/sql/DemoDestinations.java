package io.escrowmq.samples.streams.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.demo.H2Server;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** The web hook and the database to which the demo's jobs deliver. Thread-safe. */
final class DemoDestinations implements AutoCloseable {
  private final HttpServer webHook;
  private final H2Server database;
  private final Connection connection;
  private final Path file;
  private final Map<String, String> alertsById = new ConcurrentHashMap<>();
  private final AtomicInteger callsToFail = new AtomicInteger();

  DemoDestinations(Path folder) throws IOException, SQLException {
    database = H2Server.start(folder);
    connection = DriverManager.getConnection(database.url("books"));
    execute(
        TableSchema.DEFAULT.script(
            DatabaseVendor.H2, ApplicationTable.INBOX, ApplicationTable.INBOX_CHECKPOINT));
    // This table has no key, so a row that is delivered twice would be visible.
    execute("create table unpaid (id varchar(40), amount decimal(12,2))");
    execute(
        "create table daily_revenue (shop varchar(40), since timestamp with time zone, total decimal(18,2), primary key (shop, since))");
    webHook = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    webHook.createContext("/alerts", this::receive);
    webHook.start();
    byte[] key = new byte[32];
    new SecureRandom().nextBytes(key);
    Files.writeString(
        folder.resolve("fraud-secret"), "whsec_" + Base64.getEncoder().encodeToString(key));
    file =
        Files.writeString(
            folder.resolve("destinations.properties"),
            """
            fraud-desk.http.url=http://127.0.0.1:%s/alerts
            fraud-desk.http.secret-file=fraud-secret
            fraud-desk.users=*
            books.sql.url=%s
            books.sql.tables=unpaid,daily_revenue
            books.users=*
            """
                .formatted(webHook.getAddress().getPort(), database.url("books")));
  }

  /** Returns the server's argument that names these destinations. */
  String setting() {
    return "--escrowmq.jobs.destinations-file=" + file;
  }

  /**
   * Handles a call of the web hook. Deliveries may be repeated, so only one alert is kept for each
   * {@code webhook-id}.
   */
  private void receive(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      boolean down = callsToFail.getAndUpdate(calls -> Math.max(0, calls - 1)) > 0;
      if (!down) {
        alertsById.put(exchange.getRequestHeaders().getFirst("webhook-id"), body);
      }
      exchange.sendResponseHeaders(down ? 503 : 204, -1);
    }
  }

  void failNextCalls(int count) {
    callsToFail.set(count);
  }

  List<String> alerts() {
    return List.copyOf(alertsById.values());
  }

  List<String> unpaid() {
    return query("select id || ' ' || amount from unpaid");
  }

  List<String> revenue() {
    return query(
        "select shop || formatdatetime(since, ' yyyy-MM-dd''T''HH:mm:ssX ', 'en', 'UTC') || total from daily_revenue");
  }

  void execute(String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private List<String> query(String sql) {
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      List<String> rows = new ArrayList<>();
      while (result.next()) {
        rows.add(result.getString(1));
      }
      return rows;
    } catch (SQLException e) {
      throw new DemoFailure("The database cannot be read: " + e, "Check the free disk space.", e);
    }
  }

  @Override
  public void close() {
    webHook.stop(0);
    database.close();
  }
}
