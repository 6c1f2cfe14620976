package io.escrowmq.packaging;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Serves the objects of a release to the function {@code lookup} of Helm. */
final class KubernetesApiMock implements AutoCloseable {

  private static final JsonMapper JSON = new JsonMapper();

  private final HttpServer server;

  KubernetesApiMock(Iterable<JsonNode> objects) throws IOException {
    Map<String, JsonNode> responses = responses(objects);
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            String path = exchange.getRequestURI().getPath();
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(responses.containsKey(path) ? 200 : 404, 0);
            exchange
                .getResponseBody()
                .write(Objects.toString(responses.get(path), "").getBytes(StandardCharsets.UTF_8));
          }
        });
    server.start();
  }

  /** Returns the objects and the discovery documents of their kinds, by path. */
  private static Map<String, JsonNode> responses(Iterable<JsonNode> objects) {
    Map<String, JsonNode> responses = new HashMap<>();
    responses.put("/version", JSON.valueToTree(Map.of("gitVersion", "v1.34.0")));
    responses.put("/api", JSON.valueToTree(Map.of("versions", List.of("v1"))));
    ObjectNode groups = JSON.createObjectNode();
    responses.put("/apis", groups);
    for (JsonNode object : objects) {
      String version = object.path("apiVersion").asString();
      String path = (version.equals("v1") ? "/api/" : "/apis/") + version;
      if (responses.putIfAbsent(path, JSON.createObjectNode().put("groupVersion", version)) == null
          && !version.equals("v1")) {
        groups
            .withArray("groups")
            .addObject()
            .put("name", version.replace("/v1", ""))
            .putArray("versions")
            .addObject()
            .put("groupVersion", version)
            .put("version", "v1");
      }
      String kind = object.path("kind").asString();
      String plural = kind.toLowerCase(Locale.ROOT) + "s";
      responses
          .get(path)
          .withArray("resources")
          .addObject()
          .put("name", plural)
          .put("kind", kind)
          .put("namespaced", true);
      responses.put(
          path + "/namespaces/bank/" + plural + "/" + object.at("/metadata/name").asString(),
          object);
    }
    return responses;
  }

  /** Writes a kubeconfig file that names this server. */
  Path writeConfig(Path folder) throws IOException {
    return Files.writeString(
        folder.resolve("kubeconfig"),
        """
        clusters: [{name: mock, cluster: {server: "http://127.0.0.1:%d"}}]
        contexts: [{name: mock, context: {cluster: mock}}]
        current-context: mock
        """
            .formatted(server.getAddress().getPort()));
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
