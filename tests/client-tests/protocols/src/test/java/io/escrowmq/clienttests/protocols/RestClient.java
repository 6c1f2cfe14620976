package io.escrowmq.clienttests.protocols;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;

/**
 * Sends one user's requests to the REST API, or to the HTTP port for applications, which shares
 * some routes.
 */
final class RestClient {

  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private final String server;
  private final String authorization;

  /**
   * Creates a client for one listener.
   *
   * @param role see {@link ServerUnderTest#address}
   */
  RestClient(ServerUnderTest server, String role, Login login) {
    InetSocketAddress address = server.address(role);
    this.server = "http://" + address.getHostString() + ":" + address.getPort();
    String user = login.user() + ":" + login.secret();
    this.authorization = "Basic " + Base64.getEncoder().encodeToString(user.getBytes(UTF_8));
  }

  /** An HTTP response. */
  record Answer(int status, String body) {}

  Answer call(String method, String path, String json) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(server + path))
            .timeout(Duration.ofSeconds(30))
            .header("Authorization", authorization)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .build();
    try {
      HttpResponse<String> answer = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
      return new Answer(answer.statusCode(), answer.body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Sends a POST, and throws an exception with the response if the server rejects it. */
  String post(String path, String json) {
    Answer answer = call("POST", path, json);
    if (answer.status() >= 300) {
      throw new IllegalStateException(answer.status() + " " + answer.body());
    }
    return answer.body();
  }
}
