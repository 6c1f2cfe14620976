package io.escrowmq.compatibility;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Calls each route of {@code docs/reference/http.md}, and records the responses as lines of text.
 */
final class HttpTranscript {
  /** Fields with ids, with values that depend on the time, or with text for people. */
  private static final Set<String> VARIABLE =
      Set.of(
          "uniqueId",
          "receipt",
          "id",
          "handle",
          "detail",
          "hint",
          "bornAt",
          "heldAt",
          "nextCheckAt",
          "attempts");

  private static final Pattern XML_ELEMENT = Pattern.compile("<([A-Za-z]+)[ >]");
  private static final String API = "/api/v1/";
  private static final String SDK_PATH = "/topics/sdk/messages";

  private final HttpClient client;
  private final String address;
  private final List<String> lines = new ArrayList<>();

  private HttpTranscript(HttpClient client, String address) {
    this.client = client;
    this.address = address;
  }

  static List<String> record(String address) throws Exception {
    HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    try {
      HttpTranscript transcript = new HttpTranscript(client, address);
      transcript.send();
      transcript.receive();
      transcript.transactions();
      transcript.serverSentEvents();
      transcript.webSocket();
      transcript.alibabaSdk();
      transcript.metadata();
      return transcript.lines;
    } finally {
      client.shutdownNow();
    }
  }

  private void send() throws Exception {
    post("send", "messages?topic=orders&tag=eu&key=k1&key=k2&property.shop=7&group=shop", "paid");
    post(
        "send several",
        "messages",
        """
        [{"topic":"orders","body":"a","tag":"us","properties":{"shop":"7"}},
         {"topic":"orders","bodyBase64":"/wAB","keys":["k3"],"orderingKey":"o"}]\
        """);
    post("send delayed", "messages?topic=orders&delayMs=3600000", "later");
    post("send with an unknown parameter", "messages?topic=orders&colour=red", "x");
    post("send malformed JSON", "messages", "{");
    post("unknown route", "nothing", "{}");
    sendWithKey("send with a key", "once");
    sendWithKey("repeat with the key", "once");
    sendWithKey("reuse the key", "other");
  }

  private void sendWithKey(String step, String body) throws Exception {
    json(step, request("POST", API + "messages?topic=orders", body).header("Idempotency-Key", "k"));
  }

  private void receive() throws Exception {
    String filtered = "{\"topic\":\"orders\",\"filterType\":\"SQL92\",\"filter\":\"shop > 5\"}";
    post("receive with a filter", "groups/audit/receive", filtered);
    List<String> receipts =
        post(
                "receive",
                "groups/billing/receive",
                "{\"topic\":\"orders\",\"max\":10,\"waitMs\":20000,\"leaseMs\":600000}")
            .findValuesAsString("receipt");
    settle("ack", receipts.get(0), "");
    settle("retry", receipts.get(1), ",\"delayMs\":600000");
    settle("dead", receipts.get(2), "");
    settle("extend", receipts.get(3), ",\"leaseMs\":900000");
  }

  private void settle(String action, String receipt, String moreFields) throws Exception {
    String body = "{\"receipts\":[\"%s\"]%s}".formatted(receipt, moreFields);
    post(action, "groups/billing/" + action, body);
  }

  private void transactions() throws Exception {
    String committed = "transactions/" + openTransaction("committed");
    json("list added", request("GET", API + committed + "/messages?group=shop", ""));
    post("commit", committed + "/commit", "{\"group\":\"shop\",\"messages\":[0]}");
    post("roll back after the commit", committed + "/rollback", "{\"group\":\"shop\"}");
    String rolledBack = "transactions/" + openTransaction("rolled-back");
    post("roll back", rolledBack + "/rollback", "{\"group\":\"shop\"}");
    openTransaction("checked");
    JsonNode open = json("list open", request("GET", API + "checks/shop", ""));
    String handle = open.findValuesAsString("handle").getFirst();
    post("decide", "checks/shop/" + handle, "{\"decision\":\"commit\"}");
  }

  private String openTransaction(String key) throws Exception {
    String opening = "{\"group\":\"shop\",\"key\":\"%s\"}".formatted(key);
    String id = post("open " + key, "transactions", opening).path("id").asString();
    post(
        "add",
        "transactions/" + id + "/messages",
        "{\"group\":\"shop\",\"sequence\":0,\"topic\":\"orders\",\"body\":\"held\"}");
    return id;
  }

  private void serverSentEvents() throws Exception {
    post("send an event", "messages?topic=events", "pushed");
    HttpResponse<Stream<String>> response =
        client.send(
            request("GET", API + "groups/sse/events?topic=events&credits=1", "").build(),
            HttpResponse.BodyHandlers.ofLines());
    head("events", response);
    try (Stream<String> body = response.body()) {
      String data = body.filter(line -> line.startsWith("data:")).findFirst().orElseThrow();
      fields("events data", data.substring("data:".length()));
    }
  }

  private void webSocket() throws Exception {
    BlockingQueue<String> frames = new LinkedBlockingQueue<>();
    URI uri = URI.create("ws://" + address + API + "groups/ws/socket?topic=events&credits=1");
    WebSocket socket = client.newWebSocketBuilder().buildAsync(uri, collectInto(frames)).get();
    String receipt = fields("socket message", next(frames)).path("receipt").asString();
    socket.sendText("{\"ack\":[\"%s\"]}".formatted(receipt), true).get();
    fields("socket ack", next(frames));
    socket.sendText("{\"credits\":5}", true).get();
    fields("socket credits", next(frames));
    socket.abort();
  }

  private static WebSocket.Listener collectInto(BlockingQueue<String> frames) {
    return new WebSocket.Listener() {
      private final StringBuilder frame = new StringBuilder();

      @Override
      public @Nullable CompletionStage<?> onText(
          WebSocket socket, CharSequence part, boolean last) {
        frame.append(part);
        if (last) {
          frames.add(frame.toString());
          frame.setLength(0);
        }
        socket.request(1);
        return null;
      }
    };
  }

  private static String next(BlockingQueue<String> frames) throws InterruptedException {
    String frame = frames.poll(1, TimeUnit.MINUTES);
    if (frame == null) {
      throw new AssertionError("the WebSocket received no frame within one minute");
    }
    return frame;
  }

  private void alibabaSdk() throws Exception {
    xml("SDK send", "POST", "", "<Message><MessageBody>x</MessageBody></Message>");
    String received = xml("SDK receive", "GET", "?consumer=sdk&numOfMessages=1&waitseconds=20", "");
    String receipt = received.replaceAll("(?s).*(<ReceiptHandle>.*</ReceiptHandle>).*", "$1");
    xml("SDK ack", "DELETE", "?consumer=sdk", "<ReceiptHandles>" + receipt + "</ReceiptHandles>");
    xml("SDK receive nothing", "GET", "?consumer=sdk&numOfMessages=1", "");
  }

  private String xml(String step, String method, String query, String body) throws Exception {
    String response = call(step, request(method, SDK_PATH + query, body));
    XML_ELEMENT
        .matcher(response)
        .results()
        .forEach(it -> lines.add(step + " <" + it.group(1) + ">"));
    return response;
  }

  private void metadata() throws Exception {
    json("health", request("GET", API + "health", ""));
    String _ = call("OpenAPI document", request("GET", API + "openapi.json", ""));
    json(
        "send a CloudEvent",
        request("POST", API + "messages?topic=typed", "{}")
            .headers("Content-Type", "application/json", "ce-specversion", "1.0", "ce-id", "e1")
            .header("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"));
    post("receive a CloudEvent", "groups/typed/receive", "{\"topic\":\"typed\"}");
    String _ = call("next", request("POST", API + "groups/raw/next", "{\"topic\":\"typed\"}"));
  }

  private JsonNode post(String step, String path, String body) throws Exception {
    return json(step, request("POST", API + path, body));
  }

  private JsonNode json(String step, HttpRequest.Builder request) throws Exception {
    return fields(step, call(step, request));
  }

  private JsonNode fields(String step, String json) {
    JsonNode node = ServerClients.parse(json);
    lines.addAll(JsonFacts.of(step, node, VARIABLE));
    return node;
  }

  private String call(String step, HttpRequest.Builder request) throws Exception {
    HttpResponse<String> response =
        client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    head(step, response);
    return response.body();
  }

  private void head(String step, HttpResponse<?> response) {
    String type = response.headers().firstValue("Content-Type").orElse("no content");
    lines.add(step + " -> " + response.statusCode() + " " + type);
  }

  private HttpRequest.Builder request(String method, String path, String body) {
    return HttpRequest.newBuilder(URI.create("http://" + address + path))
        .method(method, HttpRequest.BodyPublishers.ofString(body));
  }
}
