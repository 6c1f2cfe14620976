package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import tools.jackson.databind.JsonNode;

/**
 * A link in both directions, with its positions at both sites and one message that waits. The store
 * of the edge is packed with the centre's.
 */
record StoredLinks(ServerProcess centre, ServerClients clients, Path folder)
    implements StoredFeature {
  private static final String LINK = "/api/v1/links/shop";
  private static final String SECRET = "secret-of-the-shop";
  private static final String UP = "receipts";
  private static final String DOWN = "prices";
  private static final String COMPACTED = StoredBlocks.TOPIC;
  private static final String COPIES_COMPACTED = "links.compacted";

  @Override
  public String name() {
    return "links";
  }

  @Override
  public boolean startsProcess() {
    return true;
  }

  /** The link begins in the first run, so that the next start records the ends of its queues. */
  @Override
  public void prepare() throws Exception {
    clients.createTopic(UP);
    clients.createTopic(DOWN);
    clients.ask(
        "PUT",
        LINK,
        "{\"up\":[\"%s\"],\"down\":[\"%s\",\"%s\"],\"secret\":\"%s\"}"
            .formatted(UP, DOWN, COMPACTED, SECRET));
    exchange("copied", List.of("copied"), List.of("copied"), true);
  }

  @Override
  public void write(Properties remembered) throws Exception {
    remembered.setProperty(COPIES_COMPACTED, "true");
    clients.send(DOWN, "waiting", "waiting");
    Files.delete(folder.resolve("edge.log"));
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    // Checked first: a link without its positions would continue at the offsets of its group.
    JsonNode link = clients.get(LINK);
    assertThat(link.path("queues"))
        .as("%s", link)
        .filteredOn(it -> !it.path("topic").asString().equals(COMPACTED))
        .map(it -> it.path("topic").asString() + " " + it.path("position"))
        .containsExactlyInAnyOrder(UP + " 1", DOWN + " 1");

    exchange(
        "new",
        List.of("copied", "new"),
        List.of("copied", "waiting", "new"),
        remembered.containsKey(COPIES_COMPACTED));
    if (!remembered.containsKey(RESTORED)) {
      assertThat(clients.get(LINK).required("problems")).isEmpty();
    }
  }

  /** Runs the edge until one more message has been copied in each direction. */
  private void exchange(String body, List<String> atCentre, List<String> atEdge, boolean compacted)
      throws Exception {
    try (ServerProcess edge = startEdge(compacted ? DOWN + "," + COMPACTED : DOWN);
        ServerClients edgeClients = new ServerClients(edge)) {
      edgeClients.createTopic(UP);
      edgeClients.createTopic(DOWN);
      edgeClients.send(UP, body, body);
      await(UP).atMost(TIMEOUT).until(() -> clients.bodies(UP), atCentre::equals);
      clients.send(DOWN, body, body);
      await(DOWN).atMost(TIMEOUT).until(() -> edgeClients.bodies(DOWN), atEdge::equals);
      await("the edge's acknowledgement")
          .atMost(TIMEOUT)
          .until(() -> clients.get(LINK), link -> link.required("outbound").asInt() == 0);
      if (compacted) {
        await(COMPACTED)
            .atMost(TIMEOUT)
            .until(() -> edgeClients.bodies(COMPACTED), clients.bodies(COMPACTED)::equals);
      }
      edge.stop();
    }
  }

  private ServerProcess startEdge(String down) {
    return ServerProcess.start(
        folder.resolve("edge"),
        "--escrowmq.site=shop",
        "--escrowmq.storage.type=rocksdb",
        "--escrowmq.storage.retention.max-age=36500d",
        "--escrowmq.topics.default-queues=1",
        "--escrowmq.link.centre.servers=" + centre.nameServer(),
        "--escrowmq.link.centre.secret=" + SECRET,
        "--escrowmq.link.centre.up=" + UP,
        "--escrowmq.link.centre.down=" + down);
  }
}
