package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.http.api.AddMessageRequest;
import io.escrowmq.protocol.http.ApiClient.Reply;
import java.lang.reflect.RecordComponent;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import tools.jackson.databind.JsonNode;

/** The OpenAPI document against the routes, their requests and their responses. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class OpenApiDocumentTest {

  private static final String API = "/api/v1/";

  private final HttpFixture fixture = HttpFixture.with(Map.of());
  private final ApiClient client = fixture.client();
  private final Set<String> called = new TreeSet<>();
  private JsonNode document;

  @BeforeAll
  void readDocument() throws Exception {
    document = ApiClient.accepted(client.get("openapi.json"));
  }

  @AfterAll
  void close() {
    fixture.close();
  }

  private Set<String> operations() {
    Set<String> operations = new TreeSet<>();
    document
        .path("paths")
        .forEachEntry((path, methods) ->
            methods
                .propertyNames()
                .forEach(it -> operations.add(it.toUpperCase(Locale.ROOT) + " " + path)));
    return operations;
  }

  @Test
  void theDocumentHasExactlyTheRoutes() {
    HttpListenerContext node = fixture.listenerContext();
    Set<String> routes = new TreeSet<>();
    for (HttpRoute route :
        HttpRoutes.of(node, new ReceiveRoutes(node), new PushRoutes(node)).routes()) {
      String path = String.join("/", route.segments());
      if (!path.equals(AlibabaRoutes.PATH)) {
        routes.add(route.method() + " " + path);
      }
    }
    assertThat(operations()).isEqualTo(routes);
  }

  @Test
  void schemasHaveTheMembersOfTheirRecords() {
    assertThat(members("DeliveredMessage")).hasSameElementsAs(members(DeliveredMessageJson.class));
    assertThat(members("Sent")).hasSameElementsAs(members(SendRoutes.Sent.class));
    assertThat(members("Outcomes")).hasSameElementsAs(members(ReceiptRoutes.Outcomes.class));
    assertThat(members("Problem")).hasSameElementsAs(members(ProblemResponses.Problem.class));
    assertThat(members("TransactionMessage"))
        .hasSameElementsAs(
            members(AddMessageRequest.class).stream().filter(it -> !it.equals("tags")).toList());
  }

  /** The server lists the members or parameters that it knows when it refuses an unknown one. */
  @Test
  void requestsHaveTheMembersThatTheServerKnows() throws Exception {
    String unknown = ",\"qqqqqqqqqqqqqqqqqqqq\":1}";
    String message = "{\"topic\":\"t\",\"body\":\"x\"" + unknown;
    String receipts = "{\"receipts\":[\"r\"]" + unknown;
    assertThat(known("messages", message, "tags")).hasSameElementsAs(members("Message"));
    String topic = "{\"topic\":\"t\"" + unknown;
    assertThat(known("groups/g/receive", topic, "")).hasSameElementsAs(members("ReceiveRequest"));
    assertThat(known("groups/g/next", topic, "max")).hasSameElementsAs(members("NextRequest"));
    assertThat(known("groups/g/ack", receipts, "")).hasSameElementsAs(members("Receipts"));
    assertThat(known("groups/g/retry", receipts, "")).hasSameElementsAs(members("RetryRequest"));
    assertThat(known("groups/g/extend", receipts, "")).hasSameElementsAs(members("ExtendRequest"));
    assertThat(client.post("messages?topic=t&qq=1", "").text("hint"))
        .isEqualTo(supported("messages", "post") + ", property.NAME.");
    for (String route : List.of("events", "socket")) {
      assertThat(client.get("groups/g/" + route + "?qq=1").text("hint"))
          .isEqualTo(supported("groups/{group}/" + route, "get") + ".");
    }
  }

  @Test
  void everyExchangeConformsToItsSchemas() throws Exception {
    exchangeMessages();
    exchangeTransactions();
    call("GET groups/{group}/horizon", "?topic=t&topic=later", "", 200);
    call("GET groups/{group}/horizon", "", "", 400);
    call("POST groups/{group}/verify", "", "{'report':'" + "0".repeat(32) + "'}", 200);
    call("POST groups/{group}/verify", "", "{'report':'other'}", 400);
    call("GET health", "", "", 200);
    call("HEAD health", "", "", 200);
    call("GET openapi.json", "", "", 200);
    call("GET groups/{group}/events", "?topic=absent", "", 404);
    call("GET groups/{group}/socket", "?topic=t", "", 426);
    assertThat(called).isEqualTo(operations());
  }

  private void exchangeMessages() throws Exception {
    String message =
        "{'topic':'t','body':{'n':1},'tag':'a','keys':['k'],'properties':{'Content-Type':'a/b'}}";
    call("POST messages", "", message, 201);
    call("POST messages", "", "[" + (message + ",").repeat(2) + message + "]", 201);
    call("POST messages", "", "[" + message + ",{'topic':'no!','body':''}]", 400);
    JsonNode messages =
        call("POST groups/{group}/receive", "", "{'topic':'t'}", 200).path("messages");
    List<String> routes = List.of("extend", "ack", "dead", "retry");
    for (int i = 0; i < routes.size(); i++) {
      String receipts = "{'receipts':['" + messages.path(i).path("receipt").asString() + "']}";
      call("POST groups/{group}/" + routes.get(i), "", receipts, 200);
    }
    call("POST groups/{group}/ack", "", "{'receipts':['r']}", 409);
    call("POST messages", "", "{'topic':'later','body':'x','delayMs':3600000}", 201);
    call("POST groups/{group}/next", "", "{'topic':'later'}", 204);
  }

  private void exchangeTransactions() throws Exception {
    List<String> ids = new ArrayList<>();
    for (String key : List.of("a", "b", "c")) {
      ids.add(
          call("POST transactions", "", "{'group':'g','key':'" + key + "'}", 201)
              .path("id")
              .asString());
      call(
          "POST transactions/{id}/messages",
          ids.getLast(),
          "{'group':'g','sequence':0,'topic':'t','body':1}",
          200);
    }
    call("GET transactions/{id}/messages", ids.get(0) + "?group=g", "", 200);
    call("GET checks/{group}", "", "", 200);
    call("POST transactions/{id}/commit", ids.get(0), "{'group':'g','messages':[0]}", 200);
    call("POST transactions/{id}/rollback", ids.get(1), "{'group':'g'}", 200);
    call("POST checks/{group}/{handle}", ids.get(2), "{'decision':'commit'}", 200);
  }

  /**
   * Calls an operation, and checks request and response against the document.
   *
   * @param idAndQuery the transaction's id if the path has one, followed by any query string
   */
  private JsonNode call(String route, String idAndQuery, String body, int status) throws Exception {
    String method = route.substring(0, route.indexOf(' '));
    String template = API + route.substring(method.length() + 1);
    String id = idAndQuery.replaceFirst("\\?.*", "");
    String path =
        template.replace("{group}", "g").replaceAll("\\{\\w+}", id)
            + idAndQuery.substring(id.length());
    String json = body.replace('\'', '"');
    JsonNode operation =
        document.path("paths").path(template).path(method.toLowerCase(Locale.ROOT));
    if (!json.isEmpty()) {
      JsonNode schema = operation.at("/requestBody/content/application~1json/schema");
      assertThat(violations(schema, ApiClient.JSON.readTree(json))).as(route).isEmpty();
    }
    Reply reply = client.call(method, path, BodyPublishers.ofString(json, UTF_8));
    assertThat(reply.status()).as("%s: %s", route, reply).isEqualTo(status);
    JsonNode responses = operation.path("responses");
    JsonNode response =
        resolved(
            responses.path(responses.has("" + status) || status < 400 ? "" + status : "default"));
    assertThat(response.has("description")).as("%s documents %s", route, status).isTrue();
    if (!reply.json().isMissingNode()) {
      String type = reply.headers().firstValue("Content-Type").orElseThrow();
      assertThat(violations(response.path("content").path(type).path("schema"), reply.json()))
          .as("%s: %s", route, reply)
          .isEmpty();
    }
    called.add(method + " " + template);
    return reply.json();
  }

  /** Checks the keywords that the document uses. An undocumented member is a violation too. */
  private List<String> violations(JsonNode reference, JsonNode value) {
    JsonNode schema = resolved(reference);
    if (schema.has("oneOf")) {
      long matches =
          schema.path("oneOf").valueStream().filter(it -> violations(it, value).isEmpty()).count();
      return matches == 1 ? List.of() : List.of(value + " matches " + matches + " alternatives");
    }
    if (schema.isMissingNode() || !hasType(schema, value)) {
      return List.of(value + " is not " + schema);
    }
    List<String> all = new ArrayList<>();
    if (schema.has("items")) {
      value.forEach(item -> all.addAll(violations(schema.path("items"), item)));
    }
    if (schema.has("properties")) {
      value.forEachEntry((name, member) ->
          violations(schema.path("properties").path(name), member)
              .forEach(it -> all.add(name + ": " + it)));
      schema
          .path("required")
          .valueStream()
          .filter(name -> !value.has(name.asString()))
          .forEach(name -> all.add(name + " is missing"));
    }
    return all;
  }

  private static boolean hasType(JsonNode schema, JsonNode value) {
    if (value.isNull()) {
      return schema.path("nullable").asBoolean(false);
    }
    return switch (schema.path("type").asString("")) {
      case "string" ->
          value.isString()
              && (!schema.has("enum") || schema.path("enum").valueStream().anyMatch(value::equals));
      case "integer" -> value.isIntegralNumber();
      case "boolean" -> value.isBoolean();
      case "array" -> value.isArray();
      case "object" -> value.isObject();
      default -> true;
    };
  }

  private JsonNode resolved(JsonNode node) {
    return node.has("$ref") ? document.at(node.path("$ref").asString().substring(1)) : node;
  }

  private List<String> members(String schema) {
    return List.copyOf(
        document.at("/components/schemas/" + schema + "/properties").propertyNames());
  }

  private static List<String> members(Class<?> type) {
    return Arrays.stream(type.getRecordComponents()).map(RecordComponent::getName).toList();
  }

  private List<String> known(String path, String json, String undocumented) throws Exception {
    String detail = client.post(path, json).text("detail");
    return Arrays.stream(detail.replaceFirst(".*expected: ", "").split(", "))
        .filter(name -> !name.equals(undocumented))
        .toList();
  }

  private String supported(String path, String method) {
    return "Supported parameters: "
        + String.join(
            ", ",
            document
                .path("paths")
                .path(API + path)
                .path(method)
                .path("parameters")
                .valueStream()
                .filter(it -> it.path("in").asString().equals("query"))
                .map(it -> it.path("name").asString())
                .sorted()
                .toList());
  }
}
