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
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Lists everything that a server reports about its store, as sorted lines with one fact each. Two
 * versions with the same data report the same lines; a newer version may report more.
 */
final class StoreReport {
  /** Fields that change over time: the next check-back, the connected clients, and due times. */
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

  private final ServerClients clients;
  private final Set<String> lines = new TreeSet<>();

  private StoreReport(ServerClients clients) {
    this.clients = clients;
  }

  static Collection<String> of(ServerClients clients) throws Exception {
    StoreReport report = new StoreReport(clients);
    report.topicsAndMessages();
    report.groups();
    report.transactions();
    report.access();
    return report.lines;
  }

  private void topicsAndMessages() throws Exception {
    for (String topic : StoreContent.TOPICS) {
      JsonNode described = clients.get("/api/v1/topics/" + topic);
      facts("topic " + topic, described.path("topic"));
      if (topic.equals(StoreContent.DELAYED)) {
        continue;
      }
      facts("topic " + topic + " queues", described.path("queues"));
      for (JsonNode queue : described.path("queues")) {
        messages(clients.queue(topic, queue.path("queue").asInt()));
      }
    }
    if (clients.isFirstShard()) {
      facts("topic enqueued", clients.get("/api/v1/topics/enqueued").path("topic"));
    }
    facts("topic limited", clients.get("/api/v1/topics/limited").path("topic"));
  }

  private void messages(MessageQueue queue) throws Exception {
    for (MessageExt message : clients.messages(queue)) {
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
    JsonNode described = clients.get("/api/v1/groups/" + ServerClients.GROUP);
    // The group has no stored offset in its retry queue, which is listed once a retry is due.
    ((ArrayNode) described.path("queues"))
        .removeIf(it -> it.path("topic").asString().startsWith("%RETRY%"));
    facts("group", described);
    for (String group : List.of(ServerClients.GROUP, StoreContent.POPPERS)) {
      facts(
          "group " + group,
          json(clients.admin().examineSubscriptionGroupConfig(clients.broker(), group)));
    }
    lines.add(
        "group may read archive: "
            + clients
                .admin()
                .updateAndGetGroupReadForbidden(
                    clients.broker(), ServerClients.GROUP, StoreContent.ARCHIVE, null)
                .getReadable());
    if (!clients.isCluster()) {
      lines.add("value: " + clients.admin().getKVConfig("names", "customer"));
    }
  }

  private void transactions() throws Exception {
    String all = "/api/v1/transactions?limit=100&state=held,parked,committed,rolled-back";
    for (JsonNode transaction : clients.get(all).path("transactions")) {
      String handle = transaction.path("handle").asString();
      facts(
          "transaction " + transaction.path("key").asString(),
          clients.get("/api/v1/transactions/" + handle));
    }
    facts("rules", clients.get("/api/v1/transactions/rules").path("entries"));
  }

  private void access() throws Exception {
    clients.admin().listUser(clients.broker(), "").stream()
        .sorted(Comparator.comparing(user -> user.getUsername()))
        .forEach(user -> facts("user " + user.getUsername(), json(user)));
    facts("rights", json(clients.admin().getAcl(clients.broker(), "User:app")));
    for (JsonNode user : clients.get("/api/v1/users").path("users")) {
      lines.add("roles of " + user.path("name").asString() + ": " + user.path("roles"));
    }
    for (JsonNode entry : clients.get("/api/v1/audit?limit=500").path("entries")) {
      // The field is not stored, but derived from the fields before and after.
      lines.add("audit " + ((ObjectNode) entry).without("changes"));
    }
  }

  private static JsonNode json(Object value) {
    return ServerClients.parse(RemotingSerializable.toJson(value, false));
  }

  /** Adds one line for each value in the JSON node. */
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
