package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.storage.testkit.PermissionTable;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Calls each route as each kind of user, and compares the results with the permission table of the
 * manual.
 */
final class RightsTableTest {

  private static final Path PAGE = Path.of("..", "..", "docs", "reference", "rights.md");

  /**
   * A query with an invalid filter. An authorized user gets an error for it instead of an endless
   * stream.
   */
  private static final String NO_FILTER = "?topic=t&filterType=SQL92&filter=a+%3E";

  private static final String RECEIPT = "{\"receipts\":[\"RECEIPT\"]}";

  private static final String OF_ALIBABA = "/topics/t/messages";
  private static final String XML_RECEIPT =
      "<ReceiptHandles><ReceiptHandle>RECEIPT</ReceiptHandle></ReceiptHandles>";

  /** A request to a route, with placeholders for objects that must exist. */
  private record Attempt(String route, String path, String json) {}

  private static final List<Attempt> ATTEMPTS =
      List.of(
          new Attempt("POST messages?topic", "messages?topic=t&group=g", "x"),
          new Attempt(
              "POST messages", "messages", "{\"topic\":\"t\",\"group\":\"g\",\"body\":\"x\"}"),
          new Attempt("POST groups/{group}/receive", "groups/g/receive", "{\"topic\":\"t\"}"),
          new Attempt("POST groups/{group}/next", "groups/g/next", "{\"topic\":\"t\"}"),
          new Attempt("GET groups/{group}/events", "groups/g/events" + NO_FILTER, ""),
          new Attempt("GET groups/{group}/socket", "groups/g/socket" + NO_FILTER, ""),
          new Attempt("GET groups/{group}/horizon", "groups/g/horizon?topic=t", ""),
          new Attempt(
              "POST groups/{group}/verify",
              "groups/g/verify",
              "{\"report\":\"" + "0".repeat(32) + "\"}"),
          new Attempt("POST groups/{group}/ack", "groups/g/ack", RECEIPT),
          new Attempt("POST groups/{group}/retry", "groups/g/retry", RECEIPT),
          new Attempt("POST groups/{group}/extend", "groups/g/extend", RECEIPT),
          new Attempt("POST groups/{group}/dead", "groups/g/dead", RECEIPT),
          new Attempt("POST transactions", "transactions", "{\"group\":\"g\",\"key\":\"k\"}"),
          new Attempt(
              "POST transactions/{id}/messages",
              "transactions/OPEN/messages",
              "{\"group\":\"g\",\"sequence\":1,\"topic\":\"t\",\"body\":\"x\"}"),
          new Attempt("GET transactions/{id}/messages", "transactions/OPEN/messages?group=g", ""),
          new Attempt(
              "POST transactions/{id}/commit",
              "transactions/OPEN/commit",
              "{\"group\":\"g\",\"messages\":[0]}"),
          new Attempt(
              "POST transactions/{id}/rollback", "transactions/OPEN/rollback", "{\"group\":\"g\"}"),
          new Attempt("GET checks/{group}", "checks/g", ""),
          new Attempt("POST checks/{group}/{handle}", "checks/g/OPEN", "{\"decision\":\"commit\"}"),
          new Attempt("GET health", "health", ""),
          new Attempt("GET openapi.json", "openapi.json", ""),
          new Attempt(
              "POST topics/{topic}/messages",
              OF_ALIBABA,
              "<Message><MessageBody>x</MessageBody></Message>"),
          new Attempt("GET topics/{topic}/messages", OF_ALIBABA + "?consumer=g", ""),
          new Attempt("GET topics/{topic}/messages?trans=pop", OF_ALIBABA + "?trans=pop", ""),
          new Attempt("DELETE topics/{topic}/messages", OF_ALIBABA + "?consumer=g", XML_RECEIPT),
          new Attempt(
              "DELETE topics/{topic}/messages?trans=commit",
              OF_ALIBABA + "?trans=commit",
              XML_RECEIPT.replace("RECEIPT", "0".repeat(32))));

  private int transactions;

  @Test
  void everyRequestIsAnsweredAsTheTableSays() throws Exception {
    PermissionTable table = new PermissionTable(PermissionTable.PROTOCOL_USERS);
    try (HttpFixture fixture = HttpFixture.withUsers()) {
      ApiClient admin = fixture.client().as("ann", "secret-of-ann");
      assertThat(admin.raw("messages?topic=t", new byte[1]).status()).isEqualTo(201);
      List<ApiClient> users =
          List.of(
              fixture.client(),
              fixture.user("none"),
              fixture.user("sub", Action.SUB),
              fixture.user("pub", Action.PUB),
              fixture.user("owner", Action.ALL),
              admin);
      String receipt = "1.0.0.0.0.t." + fixture.broker.identity().name();
      for (Attempt attempt : ATTEMPTS) {
        for (ApiClient user : users) {
          int status = status(attempt, user, admin, receipt);
          table.add(attempt.route(), status != 401 && status != 403);
        }
      }
    }
    table.check(PAGE, "HTTP clients");
  }

  private int status(Attempt attempt, ApiClient user, ApiClient admin, String receipt)
      throws Exception {
    String path =
        attempt.path().contains("OPEN")
            ? attempt.path().replace("OPEN", open(admin))
            : attempt.path();
    String json = attempt.json().replace("RECEIPT", receipt);
    String method = attempt.route().substring(0, attempt.route().indexOf(' '));
    return user.call(method, path, BodyPublishers.ofByteArray(json.getBytes(UTF_8))).status();
  }

  /** Opens a transaction. */
  private String open(ApiClient admin) throws Exception {
    transactions++;
    String id =
        admin
            .post("transactions", "{\"group\":\"g\",\"key\":\"open-" + transactions + "\"}")
            .text("id");
    String message = "{\"group\":\"g\",\"sequence\":0,\"topic\":\"t\",\"body\":\"x\"}";
    assertThat(admin.post("transactions/" + id + "/messages", message).status()).isEqualTo(200);
    return id;
  }
}
