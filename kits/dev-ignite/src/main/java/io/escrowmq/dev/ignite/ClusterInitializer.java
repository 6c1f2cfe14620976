package io.escrowmq.dev.ignite;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.List;

/** Forms a cluster from newly launched nodes, through Ignite's REST API. */
final class ClusterInitializer {
  private static final int RESPONSE_TIMEOUT_MS = 180_000;

  /**
   * Each DDL statement waits for the schema delay plus the clock skew, and the nodes share one
   * clock. The delay keeps its default: a shorter one needs more frequent heartbeats of the meta
   * storage, which cost processor time.
   */
  private static final String CONFIGURATION = "ignite.schemaSync.maxClockSkewMillis = 20";

  private ClusterInitializer() {}

  /**
   * Makes every node a member of the meta storage and of the management group, and waits until all
   * nodes have joined.
   */
  static void initialize(List<IgniteNode> nodes) throws IOException {
    List<String> names = nodes.stream().map(node -> "\"" + node.name() + "\"").toList();
    nodes.forEach(node -> node.await("find the other nodes", () -> knows(node, names)));
    HttpURLConnection request = request(nodes.get(0), "init");
    request.setRequestProperty("Content-Type", "application/json");
    request.setDoOutput(true);
    try (OutputStream body = request.getOutputStream()) {
      body.write(
          """
          {"clusterName": "escrowmq", "metaStorageNodes": %s, "cmgNodes": %s, "clusterConfiguration": "%s"}
          """
              .formatted(names, names, CONFIGURATION)
              .getBytes(UTF_8));
    }
    if (request.getResponseCode() != HttpURLConnection.HTTP_OK) {
      throw new IOException(
          "Ignite refused to initialize the cluster: " + read(request.getErrorStream()));
    }
    nodes.forEach(IgniteNode::awaitJoined);
  }

  private static boolean knows(IgniteNode node, List<String> names) {
    try {
      return names.stream()
          .allMatch(read(request(node, "topology/physical").getInputStream())::contains);
    } catch (IOException notListeningYet) {
      return false;
    }
  }

  private static HttpURLConnection request(IgniteNode node, String path) throws IOException {
    URI uri = URI.create(node.managementUrl() + "/management/v1/cluster/" + path);
    HttpURLConnection request = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    request.setReadTimeout(RESPONSE_TIMEOUT_MS);
    return request;
  }

  private static String read(InputStream body) throws IOException {
    try (body) {
      return new String(body.readAllBytes(), UTF_8);
    }
  }
}
