package io.escrowmq.storage.ignite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.escrowmq.spi.storage.Durability;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/** Checks a cluster whose members change, against fakes of Ignite's REST server. */
class NodeSettingsCheckTest {

  private final Map<String, String> idsByName =
      new ConcurrentHashMap<>(Map.of("a", "a1", "b", "b1"));
  private final Set<String> withoutFsync = ConcurrentHashMap.newKeySet();
  private final List<HttpServer> servers = new ArrayList<>();
  private ManagementClient management;
  private NodeSettingsCheck check;

  @BeforeEach
  void start() throws IOException {
    IgniteOptions options =
        IgniteOptions.of(
            Map.of(
                "addresses", "unused", "management-urls", startNode("a") + "," + startNode("b")));
    management = new ManagementClient(options.connection());
    check = new NodeSettingsCheck(management, options, Durability.DURABLE);
  }

  @AfterEach
  void stop() {
    management.close();
    servers.forEach(server -> server.stop(0));
  }

  @Test
  void aCorrectedSettingCountsOnlyAfterTheNodeHasRestarted() {
    withoutFsync.add("b");
    assertThatThrownBy(check::run).hasMessageContaining("node b has raft.fsync=false");
    withoutFsync.clear();
    assertThatThrownBy(check::run).hasMessageContaining("node b has raft.fsync=false");
    idsByName.put("b", "b2");
    assertThat(check.run()).isEqualTo(new NodeSettingsCheck.Result(2));
  }

  @Test
  void aMemberWithoutAUrlIsNamed() {
    idsByName.put("c", "c1");
    assertThatThrownBy(check::run).hasMessageContainingAll("[c]", "no URL");
  }

  @Test
  void aStoppedNodeIsIgnoredOnceItHasLeftTheCluster() {
    servers.removeFirst().stop(0);
    assertThatThrownBy(check::run).hasMessageContaining("[a] cannot be read");
    idsByName.remove("a");
    assertThat(check.run().dataNodes()).isOne();
  }

  @Test
  void raftRetriesThatEndTooEarlyOrTooLateCauseAWarning() {
    assertThat(warningForRetries(10_000))
        .contains("node a", "=10000", "Set ignite.raft.retryTimeoutMillis=50000");
    assertThat(warningForRetries(50_000)).isEmpty();
    assertThat(warningForRetries(60_000)).contains("=60000");
  }

  private static String warningForRetries(long retryMs) {
    return NodeSettingsCheck.raftRetryWarning(
            "a",
            JsonMapper.shared().valueToTree(Map.of("raft", Map.of("retryTimeoutMillis", retryMs))))
        .orElse("");
  }

  private String startNode(String name) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/management/v1/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, 0);
            exchange
                .getResponseBody()
                .write(
                    JsonMapper.shared()
                        .writeValueAsBytes(resource(name, exchange.getRequestURI().getPath())));
          }
        });
    server.start();
    servers.add(server);
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  private Object resource(String name, String path) {
    if (path.endsWith("topology/logical")) {
      return idsByName.entrySet().stream()
          .map(node -> Map.of("name", node.getKey(), "id", node.getValue()))
          .toList();
    }
    Object storage = Map.of("profiles", List.of(Map.of("name", "default", "engine", "aipersist")));
    return path.endsWith("node/state")
        ? Map.of("name", name)
        : Map.of(
            "ignite",
            Map.of("raft", Map.of("fsync", !withoutFsync.contains(name)), "storage", storage));
  }
}
