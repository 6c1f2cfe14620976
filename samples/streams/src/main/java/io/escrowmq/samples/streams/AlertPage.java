package io.escrowmq.samples.streams;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import io.escrowmq.samples.streams.FraudAlert.Alert;
import io.escrowmq.streams.Format;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** Serves a page that shows the alerts to browsers on this machine. Thread-safe. */
public final class AlertPage implements AutoCloseable {
  private static final int MAX_SHOWN = 12;
  private static final int MAX_IDS = 10_000;
  private static final Format<Alert> ALERTS = Format.json(Alert.class);
  private static final Format<View> VIEWS = Format.json(View.class);

  private final Deque<Alert> alerts = new ArrayDeque<>();
  private final Deque<Note> notes = new ArrayDeque<>();
  private final Set<String> ids = new LinkedHashSet<>();
  private final HttpServer server;
  private final Subscription subscription;
  private long count;

  record Note(Instant at, String text) {}

  /** The data that the page shows, newest first. */
  record View(long count, List<Alert> alerts, List<Note> notes, String trouble) {}

  /** Starts the page on a free port. */
  public AlertPage(EscrowClient client) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    subscription = client.listen(Listening.to("alerts", "alert-page").byQueue(), this::show);
    server.createContext("/", this::handle);
    server.start();
  }

  public String address() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
  }

  /** Filters duplicates: an alert is stored once, but like any message may be delivered twice. */
  private synchronized void show(Received message) {
    if (ids.add(message.id())) {
      add(alerts, ALERTS.decode(message.body()));
      count++;
    }
    if (ids.size() > MAX_IDS) {
      ids.remove(ids.iterator().next());
    }
  }

  /** Shows a note about an event beside the alerts. */
  public synchronized void note(String text) {
    add(notes, new Note(Instant.now(), text));
  }

  private static <T> void add(Deque<T> shown, T newest) {
    shown.addFirst(newest);
    if (shown.size() > MAX_SHOWN) {
      shown.removeLast();
    }
  }

  /** Returns the number of alerts received. */
  public synchronized long count() {
    return count;
  }

  private synchronized View view() {
    String trouble = subscription.lastError().map(Throwable::getMessage).orElse("");
    return new View(count, List.copyOf(alerts), List.copyOf(notes), trouble);
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String host = Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst("Host"), "");
      String path = exchange.getRequestURI().getPath();
      // Rejects foreign names that resolve to this machine (DNS rebinding).
      if (!host.matches("(127\\.0\\.0\\.1|localhost):\\d+")) {
        reply(exchange, 403, "text/plain", ("open " + address()).getBytes(UTF_8));
      } else if (path.equals("/view")) {
        reply(exchange, 200, "application/json", VIEWS.encode(view()));
      } else if (path.equals("/")) {
        try (InputStream file = AlertPage.class.getResourceAsStream("alerts.html")) {
          reply(exchange, 200, "text/html", Objects.requireNonNull(file).readAllBytes());
        }
      } else {
        reply(exchange, 404, "text/plain", ("open " + address()).getBytes(UTF_8));
      }
    }
  }

  private static void reply(HttpExchange exchange, int status, String type, byte[] body)
      throws IOException {
    exchange.getResponseHeaders().set("Content-Type", type + "; charset=utf-8");
    exchange.getResponseHeaders().set("Cache-Control", "no-store");
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
  }

  @Override
  public void close() {
    server.stop(0);
    subscription.close();
  }

  /** Shows alerts until the program is stopped. The optional argument is the servers' address. */
  public static void main(String[] arguments) throws IOException {
    String servers = arguments.length > 0 ? arguments[0] : "127.0.0.1:9876";
    AlertPage page = new AlertPage(EscrowClient.at(servers).start());
    System.out.println("Watch the alerts at " + page.address());
  }
}
