package io.escrowmq.compatibility;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import org.apache.rocketmq.client.consumer.PullResult;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageRequestMode;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.awaitility.Awaitility;

/**
 * Writes one example of everything that a store can hold, through the public interfaces. Each
 * topic's name says what happens to its messages when the store is opened again.
 */
final class StoreContent {
  /** Has visible messages, which must stay unchanged. */
  static final String ORDERS = "orders";

  static final String ARCHIVE = "archive";

  /** Has transactional messages: the committed ones are visible, and the open ones are not. */
  static final String PAYMENTS = "payments";

  static final String POPPED = "popped";

  /** Has messages that become due after the store is opened. */
  static final String DELAYED = "delayed";

  /** Has one message, and gets another from the {@link StoredIntake}. */
  static final String ENQUEUED = "enqueued";

  static final List<String> TOPICS = List.of(ORDERS, ARCHIVE, PAYMENTS, POPPED, DELAYED);

  static final String POPPERS = "poppers";

  /** A user with roles of the console. */
  static final String CLERK = "clerk";

  static final int ORDER_COUNT = 10;
  static final int COMMIT = 8;
  static final int ROLLBACK = 12;

  private static final int END_TRANSACTION = 37;

  /** The delay level of the message that is sent back, so that its retry is due in two minutes. */
  private static final int DELAY_LEVEL = 6;

  private static final int DELAY_MS = 120_000;
  private static final int LARGE_BODY = 20_000;

  private final ServerClients clients;

  /** The values that a producer needs to decide its open transactions later. */
  private final Properties remembered = new Properties();

  StoreContent(ServerClients clients) {
    this.clients = clients;
  }

  /** Fills the store, and returns the values needed to decide the open transactions. */
  Properties write() throws Exception {
    topicsAndGroups();
    usersAndRights();
    messages();
    popped();
    transactions();
    jointTransactions();
    return remembered;
  }

  private void topicsAndGroups() throws Exception {
    for (String topic : TOPICS) {
      int queues = topic.equals(ORDERS) ? 2 : 1;
      clients.ask("PUT", "/api/v1/topics/" + topic, "{\"queues\":%d}".formatted(queues));
    }
    clients.ask("PUT", "/api/v1/topics/limited", "{\"attributes\":{\"message.type\":\"FIFO\"}}");
    SubscriptionGroupConfig group = new SubscriptionGroupConfig();
    group.setGroupName(ServerClients.GROUP);
    group.setRetryMaxTimes(5);
    group.setConsumeMessageOrderly(true);
    group.setConsumeBroadcastEnable(false);
    clients.admin().createAndUpdateSubscriptionGroupConfig(clients.broker(), group);
    clients
        .admin()
        .updateAndGetGroupReadForbidden(clients.broker(), ServerClients.GROUP, ARCHIVE, false);
    if (!clients.isCluster()) {
      clients.admin().createAndUpdateKvConfig("names", "customer", "Müller");
    }
    clients.ask(
        "PUT",
        "/api/v1/transactions/rules/groups/" + ServerClients.GROUP,
        "{\"interval\":\"1m\",\"backoffPercent\":160,\"maxInterval\":\"5m\"}");
    clients.ask("PUT", "/api/v1/transactions/rules/topics/" + PAYMENTS, "{\"limit\":7}");
  }

  private void usersAndRights() throws Exception {
    clients.admin().createUser(clients.broker(), "app", "app-secret", "Normal");
    clients
        .admin()
        .createAcl(
            clients.broker(),
            "User:app",
            List.of("Topic:orders*", "Group:billing"),
            List.of("Pub", "Sub"),
            List.of("127.0.0.0/8"),
            "Allow");
    clients.admin().createUser(clients.broker(), CLERK, "clerk-secret", "Normal");
    clients.ask("PUT", "/api/v1/users/" + CLERK, "{\"roles\":[\"LOOK\",\"SETTLE\",\"MAINTAIN\"]}");
  }

  private void messages() throws Exception {
    for (int i = 0; i < ORDER_COUNT; i++) {
      Message message = message(ORDERS, "order " + i + " äöü 𝄞");
      message.setKeys("order-" + i + " all");
      message.setTags(i % 2 == 0 ? "even" : "odd");
      message.putUserProperty("customer", "Müller " + i);
      clients.producer().send(message, clients.queue(ORDERS, i % 2));
    }
    // The client compresses it.
    clients.send(message(ARCHIVE, "x".repeat(LARGE_BODY)));
    clients.ask("PUT", "/api/v1/topics/" + ARCHIVE, "{\"writable\":false,\"ordered\":true}");
    clients
        .admin()
        .updateConsumeOffset(clients.broker(), ServerClients.GROUP, clients.queue(ORDERS, 0), 3);
    clients
        .admin()
        .updateConsumeOffset(clients.broker(), ServerClients.GROUP, clients.queue(ORDERS, 1), 5);

    Message delayed = message(DELAYED, "delayed");
    delayed.setDelayTimeMs(DELAY_MS);
    clients.send(delayed);
    PullResult pulled = clients.consumer().pull(clients.queue(ORDERS, 0), "*", 0, 1);
    clients
        .consumer()
        .sendMessageBack(
            pulled.getMsgFoundList().get(0),
            DELAY_LEVEL,
            clients.brokerName(),
            ServerClients.GROUP);
  }

  /** Pops two messages, and acknowledges only the second. */
  private void popped() throws Exception {
    for (int i = 0; i < 2; i++) {
      clients.send(message(POPPED, "popped " + i));
    }
    SubscriptionGroupConfig group = new SubscriptionGroupConfig();
    group.setGroupName(POPPERS);
    clients.admin().createAndUpdateSubscriptionGroupConfig(clients.broker(), group);
    clients
        .admin()
        .setMessageRequestMode(
            clients.broker(), POPPED, POPPERS, MessageRequestMode.POP, 0, ServerClients.TIMEOUT_MS);
    PopClient popping = new PopClient(clients, POPPERS, POPPED);
    List<MessageExt> out = popping.pop(2);
    popping.acknowledge(out.get(1));
  }

  private void transactions() throws Exception {
    end(half("committed"), COMMIT);
    end(half("rolled-back"), ROLLBACK);
    half("open");
    half("open-by-hand");
    Message parked = message(PAYMENTS, "parked");
    parked.putUserProperty("EMQ_CHECK_MAX_AGE_IN_SECONDS", "1");
    // At the first check, the store's clock may be just short of that age.
    parked.putUserProperty("EMQ_CHECK_INTERVAL_IN_SECONDS", "1");
    half("parked", parked);
    // The rewind of StoredRecoveryEvent parks the earlier transactions too.
    Awaitility.await()
        .atMost(java.time.Duration.ofMinutes(1))
        .until(() ->
            clients.get("/api/v1/transactions?state=parked&key=parked").path("transactions").size()
                == 1);
  }

  private Map<String, String> half(String name) throws Exception {
    return half(name, message(PAYMENTS, name));
  }

  private Map<String, String> half(String name, Message message) throws Exception {
    return half(clients, remembered, name, message);
  }

  /** Sends a half message, and remembers the fields of its decision under its name. */
  static Map<String, String> half(
      ServerClients clients, Properties remembered, String name, Message message) throws Exception {
    message.setKeys(name);
    MessageAccessor.putProperty(message, MessageConst.PROPERTY_TRANSACTION_PREPARED, "true");
    MessageAccessor.putProperty(message, MessageConst.PROPERTY_PRODUCER_GROUP, ServerClients.GROUP);
    SendResult sent = clients.sendHalf(message);
    long address = MessageDecoder.decodeMessageId(sent.getOffsetMsgId()).getOffset();
    Map<String, String> fields =
        Map.of(
            "producerGroup", ServerClients.GROUP,
            "topic", message.getTopic(),
            "tranStateTableOffset", Long.toString(sent.getQueueOffset()),
            "commitLogOffset", Long.toString(address),
            "fromTransactionCheck", "false",
            "msgId", sent.getMsgId(),
            "transactionId", sent.getTransactionId());
    fields.forEach((field, value) -> remembered.setProperty(name + "." + field, value));
    return fields;
  }

  private void end(Map<String, String> half, int decision) throws Exception {
    end(clients, half, decision);
  }

  static Map<String, String> rememberedHalf(Properties remembered, String name) {
    return remembered.stringPropertyNames().stream()
        .filter(key -> key.startsWith(name + "."))
        .collect(
            Collectors.toMap(key -> key.substring(name.length() + 1), remembered::getProperty));
  }

  /** Decides as a producer does. */
  static void end(ServerClients clients, Map<String, String> half, int decision) throws Exception {
    Map<String, String> fields = new java.util.HashMap<>(half);
    fields.put("commitOrRollback", Integer.toString(decision));
    clients.call(END_TRANSACTION, fields);
  }

  private void jointTransactions() throws Exception {
    for (String key : List.of("joint-committed", "joint-open")) {
      String id =
          clients
              .ask(
                  "POST", "/api/v1/transactions", "{\"group\":\"billing\",\"key\":\"" + key + "\"}")
              .path("id")
              .asString();
      for (int i = 0; i < 2; i++) {
        clients.ask(
            "POST",
            "/api/v1/transactions/" + id + "/messages",
            "{\"group\":\"billing\",\"sequence\":%d,\"topic\":\"payments\",\"body\":\"%s %d\"}"
                .formatted(i, key, i));
      }
      remembered.setProperty(key, id);
    }
    commitJoint(clients, remembered.getProperty("joint-committed"));
  }

  static void commitJoint(ServerClients clients, String id) throws Exception {
    clients.ask(
        "POST",
        "/api/v1/transactions/" + id + "/commit",
        "{\"group\":\"billing\",\"messages\":[0,1]}");
  }

  static Message message(String topic, String body) {
    return new Message(topic, body.getBytes(StandardCharsets.UTF_8));
  }
}
