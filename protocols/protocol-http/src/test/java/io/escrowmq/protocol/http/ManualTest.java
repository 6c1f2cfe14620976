package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.protocol.http.ApiClient.Reply;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Every request in the manual does what the manual says, one after the other. */
final class ManualTest {

  private static final Path PAGE = Path.of("..", "..", "docs", "reference", "http.md");

  /**
   * {@code post PATH 'BODY'}, {@code curl -d 'BODY' "$M/PATH"} or {@code curl "$M/PATH"}, perhaps
   * with a header.
   */
  private static final Pattern REQUEST =
      Pattern.compile(
          "post (?<to>[\\w/]+) '(?<json>[^']*)'"
              + "|curl (?:-H '(?<header>[^:']*): (?<value>[^']*)' )?"
              + "(?:-d '(?<body>[^']*)' )?\"\\$M/(?<path>[^\"]*)\"");

  private static final Pattern RECEIPT = Pattern.compile("\"R\\d\"");
  private static final int REQUESTS = 14;

  private final Map<String, String> names = new HashMap<>();
  private final Queue<String> receipts = new ArrayDeque<>();

  @Test
  void everyRequestIsAnswered() throws Exception {
    String manual = Files.readString(PAGE);
    try (HttpFixture fixture = HttpFixture.with(Map.of())) {
      ApiClient client = fixture.client();
      int count = 0;
      for (Matcher request = REQUEST.matcher(manual); request.find(); count++) {
        prepare(client, request.group());
        Reply reply = send(client, request);
        assertThat(reply.status()).as("%s: %s", request.group(), reply).isBetween(200, 201);
        if (reply.json().has("id")) {
          names.put("ID", reply.text("id"));
        }
      }
      assertThat(count).as("requests that were found").isEqualTo(REQUESTS);
    }
  }

  private Reply send(ApiClient client, Matcher request) throws Exception {
    if (request.group("json") != null) {
      return client.post(filled(request.group("to")), withReceipts(request.group("json")));
    }
    String path = filled(request.group("path"));
    if (request.group("body") == null) {
      return client.get(path);
    }
    String[] headers =
        request.group("header") == null
            ? new String[0]
            : new String[] {request.group("header"), request.group("value")};
    return client.raw(path, request.group("body").getBytes(UTF_8), headers);
  }

  /**
   * Creates the state that the manual assumes at this request: messages, and an open transaction.
   */
  private void prepare(ApiClient client, String request) throws Exception {
    if (request.contains("R1") && receipts.isEmpty()) {
      for (int i = 0; i < 10; i++) {
        assertThat(client.raw("messages?topic=orders", new byte[1]).status()).isEqualTo(201);
      }
      client
          .post("groups/billing/receive", "{\"topic\":\"orders\"}")
          .json()
          .path("messages")
          .forEach(message -> receipts.add(message.path("receipt").asString()));
    }
    if (request.contains("HANDLE")) {
      Reply open = client.post("transactions", "{\"group\":\"shop\",\"key\":\"forgotten\"}");
      names.put("HANDLE", open.text("id"));
      String message = "{\"group\":\"shop\",\"sequence\":0,\"topic\":\"orders\",\"body\":\"late\"}";
      assertThat(client.post("transactions/" + open.text("id") + "/messages", message).status())
          .isEqualTo(200);
    }
  }

  private String filled(String path) {
    String filled = path;
    for (Map.Entry<String, String> name : names.entrySet()) {
      filled = filled.replace("/" + name.getKey(), "/" + name.getValue());
    }
    return filled;
  }

  /** Each of them is used once. */
  private String withReceipts(String json) {
    return RECEIPT
        .matcher(json)
        .replaceAll(_ -> Matcher.quoteReplacement("\"" + receipts.remove() + "\""));
  }
}
