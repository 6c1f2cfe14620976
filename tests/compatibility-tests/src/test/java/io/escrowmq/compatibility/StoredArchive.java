package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.apache.rocketmq.client.exception.MQBrokerException;
import tools.jackson.databind.JsonNode;

/**
 * Messages that only the archive has. The store's retention never ends, so the messages leave the
 * store by another way: compaction moves them into blocks, which are deleted after their upload.
 */
record StoredArchive(ServerClients clients) implements StoredFeature {
  /** The archive's directory in a packed store. */
  static final String BUCKET = "bucket";

  static final String TOPIC = "tiered";
  private static final String TOPIC_PATH = "/api/v1/topics/" + TOPIC;
  private static final String ARCHIVE = "/api/v1/archive";
  private static final List<String> BODIES = List.of("first", "second", "third");

  /** Returns the archive's settings, or none if the packed store has no archive. */
  static List<String> settings(Path folder) {
    return Files.exists(folder.resolve(BUCKET))
        ? List.of(
            "--escrowmq.archive.url=file:" + folder.resolve(BUCKET),
            "--escrowmq.archive.topics=" + TOPIC,
            "--escrowmq.archive.max-wait=1s")
        : List.of();
  }

  @Override
  public String name() {
    return "archive";
  }

  @Override
  public void prepare() throws Exception {
    clients.ask(
        "PUT",
        TOPIC_PATH,
        "{\"queues\":1,\"retention\":{\"compact\":true,\"compactionLag\":\"1s\"}}");
    for (String body : BODIES) {
      clients.send(TOPIC, body, body);
    }
    awaitMessagesInBlocks(BODIES.size());
    clients.ask("PUT", TOPIC_PATH + "?confirm=true", "{\"retention\":{\"compact\":false}}");
  }

  @Override
  public void write(Properties remembered) {
    awaitArchived(BODIES.size());
  }

  @Override
  public void finishWriting() {
    awaitMessagesInBlocks(0);
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    // A pull fails with a retriable error while its object is being downloaded.
    await("the archived messages")
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(MQBrokerException.class)
        .until(() -> clients.bodies(TOPIC), BODIES::equals);
    if (remembered.containsKey(RESTORED)) {
      clients.ask("POST", ARCHIVE + "/take", "");
    }

    clients.send(TOPIC, "fourth", "fourth");
    awaitArchived(BODIES.size() + 1);
    JsonNode chain = clients.ask("POST", ARCHIVE + "/topics/" + TOPIC + "/verify", "");
    assertThat(chain.path("objects").asInt()).as("%s", chain).isEqualTo(2);
    assertThat(chain.required("damaged")).isEmpty();
  }

  void awaitArchived(int messages) {
    await("the upload")
        .atMost(RETENTION_PASS_TIMEOUT)
        .until(
            () -> clients.get(ARCHIVE + "/topics?search=" + TOPIC),
            topics -> topics.findPath("messages").asInt(0) == messages);
  }

  private void awaitMessagesInBlocks(int messages) {
    await("the messages in blocks")
        .atMost(RETENTION_PASS_TIMEOUT)
        .pollInterval(SLOW_POLL)
        .until(
            () -> clients.metric("escrowmq_broker_block_messages"),
            all -> all == messages + StoredBlocks.SURVIVORS.size());
  }
}
