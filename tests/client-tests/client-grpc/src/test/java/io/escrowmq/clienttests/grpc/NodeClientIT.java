package io.escrowmq.clienttests.grpc;

import static io.escrowmq.clienttests.grpc.GrpcClients.body;
import static io.escrowmq.clienttests.grpc.GrpcClients.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.clienttests.grpc.GrpcClients.Inbox;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.Transaction;
import org.apache.rocketmq.client.apis.producer.TransactionResolution;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Exchanges messages between the official Java client and every kind of producer and consumer of
 * the official Node.js client.
 */
@ParameterizedClass
@MethodSource("io.escrowmq.clienttests.grpc.Engine#ofThisRun")
@Tag("campaign")
final class NodeClientIT {

  @RegisterExtension static final Servers SERVERS = new Servers();

  private final GrpcClients clients;

  NodeClientIT(Engine engine) {
    clients = SERVERS.on(engine);
  }

  @Test
  void whatItSendsArrives() throws Exception {
    String topic = "from-node";
    List<String> said;
    try (NodeClient node = NodeClient.start(clients, "produce", topic, "")) {
      said = node.rest();
    }
    assertThat(said)
        .contains("recalled true", "asked forgotten", "asked forgotten and wrong")
        .containsSubsequence(
            "refused commit after rollback UnsupportedException 42800",
            "refused tag BadRequestException 40004");

    clients.group("from-node", true, 16);
    Inbox inbox = clients.push("from-node", topic);
    List<MessageView> got = new ArrayList<>();
    while (got.size() < 7) {
      got.add(inbox.next());
    }
    assertThat(got)
        .extracting(GrpcClients::body)
        .containsExactlyInAnyOrder(
            "normal", "first", "second", "third", "delayed", "forgotten", "committed")
        .containsSubsequence("first", "second", "third");
    assertThat(got)
        .filteredOn(it -> body(it).equals("normal"))
        .singleElement()
        .satisfies(it -> {
          assertThat(said).contains("sent " + it.getMessageId());
          assertThat(it.getTag()).contains("a");
          assertThat(it.getKeys()).containsExactly("k1", "k2");
          assertThat(it.getProperties()).containsExactly(Map.entry("p", "v"));
        });
    assertThat(got)
        .filteredOn(it -> it.getMessageGroup().isPresent())
        .extracting(it -> it.getMessageGroup().orElseThrow())
        .containsExactly("g", "g", "g");
  }

  @Test
  void aSimpleConsumerTakesAndGivesBack() throws Exception {
    String topic = "to-simple-node";
    Producer producer = clients.producer(topic);
    producer.send(message(topic, "unwanted").setTag("b").build());
    producer.send(message(topic, "x").setTag("a").setKeys("k").addProperty("p", "v").build());
    try (NodeClient node = NodeClient.start(clients, "receive", topic, "simple-node")) {
      assertThat(node.rest())
          .containsExactly(
              "got x a [\"k\"] {\"p\":\"v\"} false 1",
              "got x 2",
              "refused old receipt BadRequestException 40013",
              "left 0");
    }
  }

  @Test
  void aPushConsumerGetsEveryKindOfMessage() throws Exception {
    String topic = "to-node";
    Producer producer = clients.producer(_ -> TransactionResolution.COMMIT, topic);
    producer.send(message(topic, "normal").build());
    producer.send(message(topic, "ordered").setMessageGroup("g").build());
    long soon = System.currentTimeMillis() + 500;
    producer.send(message(topic, "delayed").setDeliveryTimestamp(soon).build());
    Transaction transaction = producer.beginTransaction();
    producer.send(message(topic, "transaction").build(), transaction);
    transaction.commit();
    producer.send(message(topic, "bad").build());
    try (NodeClient node = NodeClient.start(clients, "push", topic, "push-node")) {
      assertThat(node.next(6))
          .containsExactlyInAnyOrder(
              "got normal", "got ordered", "got delayed", "got transaction", "got bad", "got bad");
    }
  }

  @Test
  void aGroupInOrderRetriesInPlace() throws Exception {
    String topic = "to-ordered-node";
    clients.group("ordered-node", true, 16);
    Producer producer = clients.producer(topic);
    for (String body : List.of("1", "bad 2", "3")) {
      producer.send(message(topic, body).setMessageGroup("g").build());
    }
    try (NodeClient node = NodeClient.start(clients, "push", topic, "ordered-node")) {
      assertThat(node.next(4)).containsExactly("got 1", "got bad 2", "got bad 2", "got 3");
    }
  }
}
