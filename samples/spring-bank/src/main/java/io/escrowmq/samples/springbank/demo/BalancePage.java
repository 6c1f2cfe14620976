package io.escrowmq.samples.springbank.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.escrowmq.samples.demo.DemoFailure;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import tools.jackson.databind.json.JsonMapper;

/**
 * Serves the page that shows the balances to browsers on this machine: {@code GET /}, {@code GET
 * /view}, and {@code POST /kill/debit} or {@code /kill/credit}.
 */
final class BalancePage implements AutoCloseable {

  /**
   * A custom header that prevents cross-site requests: pages of other origins cannot make a browser
   * send it.
   */
  private static final String BUTTON = "X-Button";

  private static final JsonMapper JSON = new JsonMapper();

  private final HttpServer server;
  private final Supplier<BalanceView> view;
  private final Map<String, Runnable> buttons;
  private final byte[] html;

  private BalancePage(HttpServer server, Supplier<BalanceView> view, Map<String, Runnable> buttons)
      throws IOException {
    this.server = server;
    this.view = view;
    this.buttons = buttons;
    try (InputStream file = BalancePage.class.getResourceAsStream("page.html")) {
      this.html = Objects.requireNonNull(file, "page.html").readAllBytes();
    }
  }

  /**
   * Starts the HTTP server.
   *
   * @param port 0 for a free port
   * @param buttons the action for each POST request
   */
  static BalancePage open(int port, Supplier<BalanceView> view, Map<String, Runnable> buttons)
      throws IOException {
    HttpServer server;
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    } catch (IOException e) {
      throw new DemoFailure(
          "The page cannot listen on port " + port + ": " + e.getMessage(),
          "Choose another port with --port, or omit the option to use a free one.",
          e);
    }
    BalancePage page = new BalancePage(server, view, buttons);
    server.createContext("/", page::handle);
    server.start();
    return page;
  }

  /** Returns the page's URL. */
  String address() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String request = exchange.getRequestMethod() + " " + exchange.getRequestURI().getPath();
      Runnable button = buttons.get(request);
      if (!isForThisMachine(exchange)) {
        reply(exchange, 403, "text/plain", "open " + address());
      } else if (button != null && exchange.getRequestHeaders().containsKey(BUTTON)) {
        button.run();
        reply(exchange, 200, "text/plain", "done");
      } else if (request.equals("GET /view")) {
        reply(exchange, 200, "application/json", JSON.writeValueAsString(view.get()));
      } else if (request.equals("GET /")) {
        reply(exchange, 200, "text/html", new String(html, UTF_8));
      } else {
        reply(exchange, 404, "text/plain", "there is no " + request);
      }
    }
  }

  /**
   * Checks the Host header, to reject foreign names that resolve to this machine (DNS rebinding).
   */
  private boolean isForThisMachine(HttpExchange exchange) {
    String host = Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst("Host"), "");
    return host.matches("(127\\.0\\.0\\.1|localhost):" + server.getAddress().getPort());
  }

  private static void reply(HttpExchange exchange, int status, String type, String text)
      throws IOException {
    byte[] body = text.getBytes(UTF_8);
    exchange.getResponseHeaders().set("Content-Type", type + "; charset=utf-8");
    exchange.getResponseHeaders().set("Cache-Control", "no-store");
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
