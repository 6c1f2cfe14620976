package io.escrowmq.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.rest.ClusterForwarding.Answer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Two brokers with a transaction each, and nobody says which one is meant. */
final class TransactionsEverywhereTest {

  private static final String ROOT = "/api/v1/transactions";
  private static final String A = "a".repeat(32);
  private static final String B = "b".repeat(32);
  private static final String NOBODY = "c".repeat(32);
  private static final JsonMapper JSON = new JsonMapper();
  private static final Map<String, String> HANDLES = Map.of("one", A, "two", B);

  private final List<String> asked = new ArrayList<>();

  @Test
  void aListGoesOnFromBrokerToBroker() throws Exception {
    TransactionsEverywhere all = brokers(TransactionsEverywhereTest::listed);
    JsonNode first = json(all.answer(ROOT, null, new byte[0]));
    assertThat(first.at("/transactions/0/handle").asString()).isEqualTo(A);
    assertThat(first.at("/transactions/0/broker").asString()).isEqualTo("one");
    assertThat(first.path("complete").asBoolean()).isFalse();
    JsonNode second = json(all.answer(ROOT, first.path("nextCursor").asString(), new byte[0]));
    assertThat(second.at("/transactions/0/handle").asString()).isEqualTo(B);
    assertThat(second.path("complete").asBoolean()).isTrue();
    assertThat(all.answer(ROOT, "x", new byte[0]).status()).isEqualTo(400);
  }

  @Test
  void aHandleIsFoundWhereverItIs() throws Exception {
    TransactionsEverywhere all =
        brokers((broker, _) -> new Answer(broker.equals("two") ? 200 : 404, "json", broker));
    assertThat(all.answer(ROOT + "/" + B + "/decision", null, new byte[0]).body()).isEqualTo("two");
    assertThat(asked).containsExactly("one", "two");
    TransactionsEverywhere silent =
        brokers((broker, _) -> new Answer(broker.equals("two") ? 503 : 404, "json", broker));
    assertThat(silent.answer(ROOT + "/" + B, null, new byte[0]).status())
        .as("it may be where nobody answers")
        .isEqualTo(503);
  }

  @Test
  void eachBrokerDecidesWhatItHas() throws Exception {
    TransactionsEverywhere all = brokers(TransactionsEverywhereTest::decided);
    String wish =
        "{\"decision\":\"commit\",\"handles\":[\"%s\",\"%s\",\"%s\"]}".formatted(B, NOBODY, A);
    JsonNode done =
        json(all.answer(ROOT + "/decisions", null, wish.getBytes(StandardCharsets.UTF_8)));
    assertThat(done.path("count").asInt()).isEqualTo(2);
    assertThat(done.path("refused").size()).isEqualTo(1);
    assertThat(done.at("/refused/0/handle").asString()).isEqualTo(NOBODY);
    assertThat(done.path("complete").asBoolean()).isTrue();
  }

  private interface Broker {
    Answer answer(String name, byte[] body);
  }

  private TransactionsEverywhere brokers(Broker broker) {
    return new TransactionsEverywhere(
        List.of("one", "two"),
        (name, _, body) -> {
          asked.add(name);
          return broker.answer(name, body);
        });
  }

  private static Answer listed(String broker, byte[] body) {
    return new Answer(
        200,
        "json",
        "{\"transactions\":[{\"handle\":\"" + HANDLES.get(broker) + "\"}],\"complete\":true}");
  }

  private static Answer decided(String broker, byte[] body) {
    ObjectNode answer = JSON.createObjectNode().put("applied", true);
    ArrayNode refused = answer.putArray("refused");
    int count = 0;
    for (JsonNode handle : JSON.readTree(body).path("handles")) {
      if (handle.asString().equals(HANDLES.get(broker))) {
        count++;
      } else {
        refused.addObject().put("handle", handle.asString()).put("code", "TRANSACTION_NOT_FOUND");
      }
    }
    return new Answer(200, "json", answer.put("count", count).toString());
  }

  private static JsonNode json(Answer answer) {
    return JSON.readTree(answer.body());
  }
}
