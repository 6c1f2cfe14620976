package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Base64;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Sends the requests of one user with the JDK's HTTP client. */
final class ApiClient {

  static final JsonMapper JSON = new JsonMapper();

  private static final HttpClient PLAIN = HttpClient.newHttpClient();

  private final HttpClient http;
  private final String server;
  private final String authorization;

  private ApiClient(HttpClient http, String server, String authorization) {
    this.http = http;
    this.server = server;
    this.authorization = authorization;
  }

  static ApiClient of(InetSocketAddress address) {
    return new ApiClient(
        PLAIN, "http://" + address.getHostString() + ":" + address.getPort() + "/api/v1/", "");
  }

  /** Returns a copy that uses TLS, with an HTTP client that trusts the server. */
  ApiClient over(HttpClient trusting) {
    return new ApiClient(trusting, server.replace("http://", "https://"), authorization);
  }

  /** Returns a client with its own connection pool, which {@link #disconnect} closes. */
  ApiClient withOwnConnections() {
    return new ApiClient(HttpClient.newHttpClient(), server, authorization);
  }

  void disconnect() {
    http.shutdownNow();
  }

  ApiClient as(String user, String secret) {
    String pair = Base64.getEncoder().encodeToString((user + ":" + secret).getBytes(UTF_8));
    return new ApiClient(http, server, "Basic " + pair);
  }

  /** A response of the server. */
  record Reply(int status, JsonNode json, HttpHeaders headers, HttpClient.Version version) {

    String text(String member) {
      return json.path(member).asString("");
    }

    @Override
    public String toString() {
      return status + " " + json;
    }
  }

  Reply call(String method, String path, BodyPublisher body, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(server).resolve(path))
            .timeout(Duration.ofSeconds(60))
            .method(method, body);
    if (!authorization.isEmpty()) {
      request.header("Authorization", authorization);
    }
    if (headers.length > 0) {
      request.headers(headers);
    }
    HttpResponse<byte[]> answer = http.send(request.build(), BodyHandlers.ofByteArray());
    boolean isXml = answer.headers().firstValue("Content-Type").orElse("").startsWith("text/xml");
    JsonNode json = JSON.readTree(isXml ? new byte[0] : answer.body());
    return new Reply(answer.statusCode(), json, answer.headers(), answer.version());
  }

  /** Receives one message as the body of the response. */
  HttpResponse<byte[]> next(String group, String topic) throws IOException, InterruptedException {
    return http.send(
        HttpRequest.newBuilder(URI.create(server + "groups/" + group + "/next"))
            .POST(BodyPublishers.ofString("{\"topic\":\"" + topic + "\"}"))
            .build(),
        BodyHandlers.ofByteArray());
  }

  Reply get(String path) throws IOException, InterruptedException {
    return call("GET", path, BodyPublishers.noBody());
  }

  /** Sends a body as it is. */
  Reply raw(String path, byte[] body, String... headers) throws IOException, InterruptedException {
    return call("POST", path, BodyPublishers.ofByteArray(body), headers);
  }

  /** Sends JSON. */
  Reply post(String path, String json) throws IOException, InterruptedException {
    return raw(path, json.getBytes(UTF_8), "Content-Type", "application/json");
  }

  /** Sends JSON, and throws an exception with the server's response if the request is rejected. */
  JsonNode done(String path, Object value) throws IOException, InterruptedException {
    return accepted(raw(path, JSON.writeValueAsBytes(value)));
  }

  static JsonNode accepted(Reply reply) throws IOException {
    if (reply.status() >= 300) {
      throw new IOException(reply.toString());
    }
    return reply.json();
  }
}
