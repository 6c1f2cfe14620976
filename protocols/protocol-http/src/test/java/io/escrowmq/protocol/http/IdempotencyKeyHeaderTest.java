package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.protocol.http.ApiClient.Reply;
import io.escrowmq.spi.protocol.security.Action;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import tools.jackson.databind.JsonNode;

/** Retried sends with an idempotency key are stored once. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class IdempotencyKeyHeaderTest {

  private static final String HEADER = "Idempotency-Key";

  private final HttpFixture fixture = HttpFixture.with(Map.of());
  private final ApiClient client = fixture.client();

  @AfterAll
  void close() {
    fixture.close();
  }

  private Reply send(String query, String body, String key) throws Exception {
    return client.raw("messages?topic=" + query, body.getBytes(UTF_8), HEADER, key);
  }

  private JsonNode received(String topic) throws Exception {
    return client
        .post("groups/readers/receive", "{\"topic\":\"" + topic + "\"}")
        .json()
        .path("messages");
  }

  @Test
  void aRepetitionGetsTheFirstAnswer() throws Exception {
    Reply first = send("repeated&tag=eu", "paid", "order-17");
    assertThat(first.status()).as("%s", first).isEqualTo(201);
    assertThat(first.json().has("repeated")).isFalse();
    for (String key : new String[] {"order-17", "\"order-17\"", "\"order\\-17\""}) {
      Reply again = send("repeated&tag=eu", "paid", key);
      assertThat(again.status()).as("%s", again).isEqualTo(201);
      assertThat(again.json().path("repeated").asBoolean()).isTrue();
      for (String member : new String[] {"topic", "queue", "offset", "uniqueId"}) {
        assertThat(again.json().path(member)).isEqualTo(first.json().path(member));
      }
    }
    assertThat(received("repeated").size()).isEqualTo(1);
  }

  @Test
  void anotherMessageWithTheKeyIsRefused() throws Exception {
    Reply first = send("other", "one", "k");
    Reply refused = send("other", "two", "k");
    assertThat(refused.status()).as("%s", refused).isEqualTo(422);
    assertThat(refused.text("code")).isEqualTo("IDEMPOTENCY_KEY_REUSED");
    assertThat(refused.text("detail")).contains(first.text("uniqueId"));
    assertThat(received("other").size()).isEqualTo(1);
  }

  @Test
  void oneKeyIsEnoughForSeveralMessages() throws Exception {
    String two = "[{\"topic\":\"several\",\"body\":\"a\"},{\"topic\":\"several\",\"body\":\"a\"}";
    assertThat(several(two + "]").status()).isEqualTo(201);
    Reply more = several(two + ",{\"topic\":\"several\",\"body\":\"c\"}]");
    assertThat(more.status()).isEqualTo(201);
    assertThat(more.json().path(0).path("repeated").asBoolean()).isTrue();
    assertThat(more.json().path(1).path("repeated").asBoolean()).isTrue();
    assertThat(more.json().path(2).has("repeated")).isFalse();
    Reply part = several(two + ",{\"topic\":\"several\",\"body\":\"d\"}]");
    assertThat(part.status()).as("the third is another one: %s", part).isEqualTo(422);
    assertThat(part.json().path(2).path("status").asInt()).isEqualTo(422);
    assertThat(received("several").size()).isEqualTo(3);
  }

  private Reply several(String json) throws Exception {
    return client.raw("messages", json.getBytes(UTF_8), HEADER, "batch-1");
  }

  @Test
  void aDelayedMessageIsStoredOnceToo() throws Exception {
    Reply first = send("later&delayMs=600000", "x", "later-1");
    assertThat(first.json().has("offset")).isFalse();
    Reply again = send("later&delayMs=600000", "x", "later-1");
    assertThat(again.json().path("repeated").asBoolean()).isTrue();
    assertThat(again.json().has("offset")).isFalse();
    assertThat(again.text("uniqueId")).isEqualTo(first.text("uniqueId"));
    assertThat(fixture.broker.statistics()).containsEntry("delayed-pending", 1L);
  }

  @Test
  void whatIsNoKeyIsRefused() throws Exception {
    for (String key : new String[] {"", "\"\"", "k".repeat(256), "a\tb"}) {
      assertThat(send("unkeyed", "x", key).status()).as("'%s'", key).isEqualTo(400);
    }
    assertThat(client.raw("messages?topic=unkeyed", new byte[1], HEADER, "a", HEADER, "b").status())
        .isEqualTo(400);
    assertThat(fixture.broker.topics().configured("unkeyed")).isEmpty();
    Reply elsewhere = client.raw("groups/g/receive", "{}".getBytes(UTF_8), HEADER, "k");
    assertThat(elsewhere.status()).isEqualTo(400);
    assertThat(elsewhere.text("detail")).contains(HEADER);
  }

  @Test
  void eachUserHasKeysOfItsOwn() throws Exception {
    try (HttpFixture secured = HttpFixture.withUsers()) {
      for (String user : new String[] {"bob", "eve"}) {
        ApiClient sender = secured.user(user, Action.PUB);
        for (int i = 0; i < 2; i++) {
          Reply sent = sender.raw("messages?topic=t", user.getBytes(UTF_8), HEADER, "k");
          assertThat(sent.status()).as("%s", sent).isEqualTo(201);
          assertThat(sent.json().path("repeated").asBoolean(false)).isEqualTo(i == 1);
        }
      }
      ApiClient stranger = secured.user("sam", Action.SUB);
      assertThat(stranger.raw("messages?topic=t", new byte[1], HEADER, "k").status())
          .isEqualTo(403);
    }
  }
}
