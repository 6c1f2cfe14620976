package io.escrowmq.server;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends typical requests to this server before it reports that it is ready. Handling the first
 * request loads many classes, which takes seconds on a busy machine and would otherwise delay the
 * first client.
 */
final class WarmUpRequests {

  private static final Logger log = LoggerFactory.getLogger(WarmUpRequests.class);

  private static final String HEALTH = "/actuator/health";
  private static final List<String> PATHS =
      List.of(HEALTH, "/api/v1/topics", "/actuator/prometheus");

  private static final int TIMEOUT_MS = 5_000;

  /** RocketMQ's GET_ROUTEINFO_BY_TOPIC, the first request of every client. */
  static final int GET_ROUTE_INFO = 105;

  /** The topic named in the route request: RocketMQ's template for automatically created topics. */
  static final String TEMPLATE_TOPIC = "TBW102";

  private WarmUpRequests() {}

  /**
   * Sends requests to the REST API and waits for the responses, which are ignored.
   *
   * @param host the address to which the REST API is bound
   * @param unauthenticated false if authentication is required; then only the public health
   *     endpoint is requested
   */
  static void toRestApi(String host, int port, boolean unauthenticated) {
    for (String path : unauthenticated ? PATHS : List.of(HEALTH)) {
      String request = "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
      send(new InetSocketAddress(host, port), request.getBytes(StandardCharsets.US_ASCII));
    }
  }

  /**
   * Sends a route request to the name server of the remoting protocol and waits for the response.
   */
  static void toNameServer(InetSocketAddress server) {
    try (LocalRemotingClient client = new LocalRemotingClient(server, TIMEOUT_MS)) {
      var _ = client.request(GET_ROUTE_INFO, Map.of("topic", TEMPLATE_TOPIC), "");
    } catch (IOException e) {
      log.debug("a warm-up request to {} failed", server, e);
    }
  }

  private static void send(InetSocketAddress server, byte[] request) {
    try (Socket socket = LocalRemotingClient.connect(server, TIMEOUT_MS)) {
      socket.getOutputStream().write(request);
      socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      log.debug("a warm-up request to {} failed", server, e);
    }
  }
}
