package io.escrowmq.compatibility;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.RemotingSerializable;
import tools.jackson.databind.JsonNode;

/**
 * Everything that a server tells about its store, a fact a line, in the order of the alphabet. Two
 * versions that hold the same tell the same; a newer one may tell more.
 */
final class StoreReport {
  /** What changes by itself: the next question, who is connected, and what is due. */
  private static final Set<String> CHANGING =
      Set.of(
          "nextCheckAt",
          "members",
          "lag",
          "lagMs",
          "waitingForRetry",
          "messages.complete",
          "eventsComplete");

  /** Properties that the sender set; servers add others when they deliver. */
  private static final Set<String> SENDERS = Set.of("KEYS", "TAGS", "UNIQ_KEY", "customer");

  private static final int MAX_BODY_LENGTH = 200;

  private final Door door;
  private final Set<String> lines = new TreeSet<>();

  private StoreReport(Door door) {
    this.door = door;
  }

  static Collection<String> of(Door door) throws Exception {
    StoreReport report = new StoreReport(door);
    report.topicsAndMessages();
    report.groups();
    report.transactions();
    report.access();
    return report.lines;
  }

  private void topicsAndMessages() throws Exception {
    for (String topic : StoreContent.TOPICS) {
      JsonNode described = door.get("/api/v1/topics/" + topic);
      facts("topic " + topic, described.path("topic"));
      if (topic.equals(StoreContent.DELAYED)) {
        continue;
      }
      facts("topic " + topic + " queues", described.path("queues"));
      for (JsonNode queue : described.path("queues")) {
        messages(door.queue(topic, queue.path("queue").asInt()));
      }
    }
    facts("topic enqueued", door.get("/api/v1/topics/enqueued").path("topic"));
    facts("topic limited", door.get("/api/v1/topics/limited").path("topic"));
  }

  private void messages(MessageQueue queue) throws Exception {
    for (MessageExt message : door.messages(queue)) {
      lines.add(
          "message %s-%d %03d: %s %s born %d stored %d %s"
              .formatted(
                  queue.getTopic(),
                  queue.getQueueId(),
                  message.getQueueOffset(),
                  body(message),
                  message.getMsgId(),
                  message.getBornTimestamp(),
                  message.getStoreTimestamp(),
                  senders(message.getProperties())));
    }
  }

  private static Map<String, String> senders(Map<String, String> properties) {
    Map<String, String> senders = new TreeMap<>(properties);
    senders.keySet().retainAll(SENDERS);
    return senders;
  }

  private static String body(MessageExt message) {
    byte[] body = message.getBody();
    if (body.length <= MAX_BODY_LENGTH) {
      return "'" + new String(body, StandardCharsets.UTF_8) + "'";
    }
    CRC32 sum = new CRC32();
    sum.update(body);
    return body.length + " bytes with the sum " + sum.getValue();
  }

  private void groups() throws Exception {
    facts("group", door.get("/api/v1/groups/" + Door.GROUP));
    for (String group : List.of(Door.GROUP, StoreContent.POPPERS)) {
      facts(
          "group " + group,
          json(door.admin().examineSubscriptionGroupConfig(door.broker(), group)));
    }
    lines.add(
        "group may read archive: "
            + door.admin()
                .updateAndGetGroupReadForbidden(
                    door.broker(), Door.GROUP, StoreContent.ARCHIVE, null)
                .getReadable());
    if (!door.isCluster()) {
      lines.add("value: " + door.admin().getKVConfig("names", "customer"));
    }
  }

  private void transactions() throws Exception {
    String all = "/api/v1/transactions?limit=100&state=held,parked,committed,rolled-back";
    for (JsonNode transaction : door.get(all).path("transactions")) {
      String handle = transaction.path("handle").asString();
      facts(
          "transaction " + transaction.path("key").asString(),
          door.get("/api/v1/transactions/" + handle));
    }
    facts("rules", door.get("/api/v1/transactions/rules").path("entries"));
  }

  private void access() throws Exception {
    door.admin().listUser(door.broker(), "").stream()
        .sorted(Comparator.comparing(user -> user.getUsername()))
        .forEach(user -> facts("user " + user.getUsername(), json(user)));
    facts("rights", json(door.admin().getAcl(door.broker(), "User:app")));
    for (JsonNode user : door.get("/api/v1/users").path("users")) {
      lines.add("roles of " + user.path("name").asString() + ": " + user.path("roles"));
    }
    for (JsonNode entry : door.get("/api/v1/audit?limit=500").path("entries")) {
      lines.add("audit " + entry);
    }
  }

  private static JsonNode json(Object value) {
    return Door.parse(RemotingSerializable.toJson(value, false));
  }

  /** A line for each value in it. */
  private void facts(String path, JsonNode node) {
    if (node.isObject()) {
      node.properties().stream()
          .filter(field -> !CHANGING.contains(field.getKey()))
          .forEach(field -> facts(path + " " + field.getKey(), field.getValue()));
    } else if (node.isArray()) {
      for (int i = 0; i < node.size(); i++) {
        facts(path + " " + i, node.get(i));
      }
    } else {
      lines.add(path + ": " + node.asString());
    }
  }
}
