package io.escrowmq.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.protocol.http.ApiClient.Reply;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import tools.jackson.databind.JsonNode;

/** Several messages and one decision, with requests that are repeated. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TransactionRoutesTest {

  private final HttpFixture fixture = HttpFixture.with(Map.of());
  private final ApiClient client = fixture.client();

  @AfterAll
  void close() {
    fixture.close();
  }

  private String open(String key) throws Exception {
    Reply opened = client.post("transactions", "{\"group\":\"shop\",\"key\":\"" + key + "\"}");
    assertThat(opened.status()).as("%s", opened).isEqualTo(201);
    Reply again = client.post("transactions", "{\"group\":\"shop\",\"key\":\"" + key + "\"}");
    assertThat(again.status()).isEqualTo(200);
    assertThat(again.text("id")).isEqualTo(opened.text("id"));
    return opened.text("id");
  }

  private Reply add(String id, int sequence, String topic) throws Exception {
    return client.post(
        "transactions/" + id + "/messages",
        "{\"group\":\"shop\",\"sequence\":"
            + sequence
            + ",\"topic\":\""
            + topic
            + "\",\"body\":\"paid\"}");
  }

  @Test
  void allBecomeVisibleTogetherAndOnce() throws Exception {
    String id = open("t-1");
    assertThat(add(id, 0, "debits").status()).isEqualTo(200);
    assertThat(add(id, 1, "credits").status()).isEqualTo(200);
    assertThat(add(id, 1, "credits").json().path("repeated").asBoolean()).isTrue();
    assertThat(client.get("transactions/" + id + "/messages?group=shop").json().path("messages"))
        .hasSize(2);
    String commit = "{\"group\":\"shop\",\"messages\":[0,1]}";
    Reply decided = client.post("transactions/" + id + "/commit", commit);
    assertThat(decided.text("decision")).as("%s", decided).isEqualTo("COMMIT");
    assertThat(client.post("transactions/" + id + "/commit", commit).status()).isEqualTo(200);
    Reply conflict = client.post("transactions/" + id + "/rollback", "{\"group\":\"shop\"}");
    assertThat(conflict.status()).isEqualTo(409);
    assertThat(conflict.text("code")).isEqualTo("TRANSACTION_CONFLICT");
    assertThat(client.post("groups/g/receive", "{\"topic\":\"debits\"}").json().path("messages"))
        .hasSize(1);
  }

  @Test
  void aCommitNamesWhatIsThere() throws Exception {
    String id = open("t-2");
    Reply incomplete =
        client.post("transactions/" + id + "/commit", "{\"group\":\"shop\",\"messages\":[3]}");
    assertThat(incomplete.text("code")).isEqualTo("TRANSACTION_INCOMPLETE");
    assertThat(client.post("transactions/" + id + "/rollback", "{\"group\":\"shop\"}").status())
        .isEqualTo(200);
  }

  @Test
  void aProducerAsksWhatIsOpenAndDecides() throws Exception {
    String id = open("t-3");
    assertThat(add(id, 0, "asked").status()).isEqualTo(200);
    JsonNode open = client.get("checks/shop").json().path("transactions");
    assertThat(open).anySatisfy(one -> assertThat(one.path("key").asString()).isEqualTo("t-3"));
    assertThat(client.post("checks/other/" + id, "{\"decision\":\"commit\"}").status())
        .isEqualTo(404);
    Reply decided = client.post("checks/shop/" + id, "{\"decision\":\"commit\"}");
    assertThat(decided.json().toString())
        .isEqualTo("{\"outcome\":\"decided\",\"decision\":\"COMMIT\",\"proposal\":null}");
    assertThat(client.post("checks/shop/" + id, "{\"decision\":\"rollback\"}").status())
        .isEqualTo(409);
    assertThat(client.post("checks/shop/" + id, "{\"decision\":\"perhaps\"}").status())
        .isEqualTo(400);
  }
}
