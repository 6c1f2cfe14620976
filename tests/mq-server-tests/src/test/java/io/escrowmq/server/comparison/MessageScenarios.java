package io.escrowmq.server.comparison;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.WebSocket;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Sends, searches and consumes messages. */
record MessageScenarios(ComparedSite site, Random random, int size) {

  /**
   * Creates a topic whose messages arrive through random ports. The first keys reach every queue.
   */
  private void fill(String topic) {
    site.rest("POST topics {'name':'" + topic + "','queues':2}");
    for (int i = 0; i < size; i++) {
      String key = "k" + (i < 4 ? i : random.nextInt(6));
      String message =
          "{'body':'%s-%s','keys':['all','n%2$s'],'orderingKey':'%s'".formatted(topic, i, key);
      if (random.nextBoolean()) {
        site.http("POST messages " + message + ",'topic':'" + topic + "'}");
      } else {
        site.rest(
            "POST topics/%s/messages {'idempotencyKey':'%1$s-%s','messages':[%s}]}"
                .formatted(topic, i, message));
      }
    }
  }

  private int limit() {
    return 2 + random.nextInt(size / 2);
  }

  private static String brokerOf(JsonNode entry) {
    return entry.has("broker") ? "?broker=" + entry.path("broker").asString() : "";
  }

  void searches() {
    fill("orders");
    String id = site.rest("POST messages {'topic':'orders','body':'by hand'}").text("/uniqueId");
    site.rest("GET messages?topic=orders&id=" + id);
    site.rest("GET messages?topic=orders&id=unknown").refused();
    site.rest("GET messages?topic=orders&limit=0").refused();
    site.rest("GET topics/orders");
    JsonNode all = site.pages("messages?topic=orders", "messages", limit()).json().path("messages");
    // All ports put a key into the same queue.
    site.rest("GET messages?topic=orders&key=all&limit=500")
        .select(page ->
            page.path("messages")
                .valueStream()
                .map(it -> it.path("orderingKey") + brokerOf(it) + it.path("queue"))
                .distinct()
                .count());
    site.pages("messages?topic=orders&key=all", "messages", limit());
    site.pages("messages?topic=orders&search=orders-1", "messages", limit());
    JsonNode one = all.get(random.nextInt(size));
    for (String part : List.of("", "/life", "/body")) {
      site.rest(
          "GET messages/orders/"
              + one.path("queue")
              + "/"
              + one.path("offset")
              + part
              + brokerOf(one));
      site.rest("GET messages/orders/0/9999" + part).refused();
    }
    site.rest("GET messages?id=" + one.path("offsetMessageId").asString());
    JsonNode tail = site.rest("POST topics/orders/tail {'limit':" + limit() + "}").json();
    site.rest("POST topics/orders/tail {'offsets':" + tail.path("offsets") + "}");
    site.rest("POST topics/orders/tail {'last':" + limit() + "}");
    for (String key : List.of("all", "unknown", id, one.path("offsetMessageId").asString())) {
      site.rest("GET lookup?topic=orders&limit=200&key=" + key)
          .select(it ->
              it.path("matches")
                  .valueStream()
                  .map(match -> match.path("state") + " " + match.path("keys"))
                  .sorted()
                  .toList());
    }
    site.mq("message find n1 --topic orders --json").select(it -> it.path("matches").size());
    site.mq("message tail orders --from-beginning -e");
    site.mq("message get --topic orders --key n1 --json").only("messages");
  }

  void repeatedSends() {
    site.rest("POST topics {'name':'once','queues':1}");
    String invalid = "{'idempotencyKey':'invalid','messages':[{'body':'a'},{'bodyBase64':'?'}]}";
    JsonNode refusal = site.rest("POST topics/once/messages " + invalid).refused().json();
    assertThat(refusal.path("refused").asInt()).isEqualTo(1);
    assertThat(refusal.path("stored").asInt(-1)).isZero();
    site.http("POST messages [{'topic':'once','body':'a'},{'topic':'no!','body':'b'}]").refused();
    String messages =
        IntStream.range(0, size)
            .mapToObj(it -> "{'body':'b%s','orderingKey':'k%1$s'}".formatted(it))
            .toList()
            .toString();
    for (int queues = 2; queues <= 4; queues++) {
      site.rest("POST topics/once/messages {'idempotencyKey':'file','messages':" + messages + "}");
      for (String query : List.of("", "&orderingKey=k0", "&orderingKey=k1")) {
        site.http("POST messages?topic=once" + query + " paid", "Idempotency-Key", "key" + query);
      }
      site.rest("PUT topics/once?confirm=true {'queues':" + queues + "}").without("note");
    }
    site.rest("GET topics/once");
  }

  void consumption() {
    fill("work");
    site.rest("POST groups {'name':'workers'}");
    JsonNode receipts = site.receive("REST", "workers", "work", size).json().path("receipts");
    site.rest("POST groups/workers/release {'topic':'work','receipts':" + receipts + "}");
    receipts = site.receive("REST", "workers", "work", size).json().path("receipts");
    site.rest("POST groups/workers/ack {'topic':'work','receipts':" + receipts + "}");
    site.rest("POST groups/workers/receive {'topic':'work','waitMs':20}");
    site.rest("POST groups/workers/receive {'topic':'work','max':0}").refused();
    site.await("GET groups/workers", it -> it.path("lag").asInt() == 0);
    site.rest("POST groups/workers/rebuilds {}").refused();
    site.rest("POST groups/workers/offset-resets {'topic':'work','to':'EARLIEST'}");
    JsonNode first =
        site.pages("messages?topic=work", "messages", limit()).json().at("/messages/0");
    String skip =
        "POST groups/workers/skips"
            + brokerOf(first)
            + " {'topic':'work','queue':"
            + first.path("queue");
    site.rest(skip + ",'offset':0,'preview':true}");
    site.rest("POST groups/workers/skips {'topic':'none','queue':0,'offset':0}").refused();
    site.rest(skip.replace("skips", "retries") + ",'offset':0,'preview':true}");
    site.rest("GET groups/workers/waiting-keys");
    site.rest("GET topics/work");
    site.pages("groups?sort=lag&search=work", "groups", 1);
    site.mq("message consume work --group workers --limit " + size).unordered();
    for (String history : List.of("", "/topics/work", "/groups/workers", "/findings")) {
      site.rest("GET history" + history).only("stepMinutes");
    }
  }

  void pushes() {
    fill("pushed");
    Stream.of("by-events", "by-socket", "by-next", "by-sdk")
        .forEach(it -> site.rest("POST groups {'name':'" + it + "'}"));
    site.events(
            "HTTP", "GET groups/by-events/events?topic=pushed&ordered=false&credits=" + size, size)
        .unordered();
    List<String> frames = new CopyOnWriteArrayList<>();
    String path = "groups/by-socket/socket?topic=pushed&ordered=false&credits=" + size;
    WebSocket socket =
        site.client()
            .newWebSocketBuilder()
            .header("Authorization", ComparedSite.login(ComparedSite.ADMIN)[1])
            .buildAsync(
                URI.create(site.base("HTTP").replace("http:", "ws:") + "/api/v1/" + path),
                new WebSocket.Listener() {
                  private final StringBuilder frame = new StringBuilder();

                  @Override
                  public CompletionStage<?> onText(
                      WebSocket from, CharSequence text, boolean last) {
                    frame.append(text);
                    if (last) {
                      frames.add(frame.toString());
                      frame.setLength(0);
                    }
                    return WebSocket.Listener.super.onText(from, text, last);
                  }
                })
            .join();
    try {
      ComparedSite.poll(frames::size, it -> it >= size);
    } finally {
      socket.abort();
    }
    site.record(new RecordedResult("HTTP GET " + path, 200, frames.toString())).unordered();
    site.rest("POST topics {'name':'lone','queues':2}");
    site.http("POST /topics/lone/messages <Message><MessageBody>xml</MessageBody></Message>");
    site.http("POST groups/by-next/next {'topic':'lone','waitMs':20000}");
    RecordedResult received =
        site.http("GET /topics/lone/messages?consumer=by-sdk&waitseconds=20")
            .select(it -> element(it, "MessageBody"));
    site.http(
        "DELETE /topics/lone/messages?consumer=by-sdk <ReceiptHandles>"
            + element(received.json(), "ReceiptHandle")
            + "</ReceiptHandles>");
  }

  private static String element(JsonNode xml, String name) {
    return xml.toString().replaceFirst(".*(<" + name + ">.*</" + name + ">).*", "$1");
  }

  void differentFilters() {
    site.rest("POST topics {'name':'colours','queues':2}");
    site.rest("POST groups {'name':'painters'}");
    String receive = "POST groups/painters/receive {'topic':'colours','waitMs':0,'filter':'";
    site.http(receive + "green'}");
    for (int i = 0; i < size; i++) {
      site.http("POST messages {'topic':'colours','tag':'green','body':'b'}");
    }
    site.http(receive + "red'}");
    assertThat(site.receive("HTTP", "painters", "colours", size).json().path("messages"))
        .hasSize(size);
  }

  void deadLetters() {
    fill("bills");
    site.rest("POST groups {'name':'billing'}");
    site.http("GET groups/billing/horizon?topic=bills").select(it -> it.path("ageMs").asLong() > 0);
    site.http("POST groups/billing/verify {'report':'" + "0".repeat(32) + "'}")
        .select(it -> !it.path("checks").isEmpty());
    List<JsonNode> receipts =
        site.receive("HTTP", "billing", "bills", size).json().findValues("receipt");
    site.http("POST groups/billing/extend {'leaseMs':3600000,'receipts':" + receipts + "}");
    site.http("POST groups/billing/retry {'delayMs':1,'receipts':" + receipts + "}");
    receipts =
        site.receive("HTTP", "billing", "bills", size)
            .json()
            .path("messages")
            .valueStream()
            .sorted(Comparator.comparing(it -> it.path("body").asString()))
            .map(it -> it.path("receipt"))
            .toList();
    site.http("POST groups/billing/ack {'receipts':[" + receipts.getLast() + "]}");
    receipts
        .subList(0, size - 1)
        .forEach(it ->
            site.http("POST groups/billing/dead {'error':'no funds','receipts':[" + it + "]}"));
    site.mq("dead-letter list --json");
    site.rest("GET dead-letters");
    site.rest("GET dead-letters/billing/reasons");
    site.rest("GET dead-letters/unknown").refused();
    site.rest("GET dead-letters/billing/export").only("body");
    site.mq("dead-letter export billing --all").only("body");
    site.pages("dead-letters/billing?search=all", "deadLetters", limit());
    site.rest("GET overview")
        .select(it ->
            List.of(
                it.at("/counts/deadLetters"),
                TransactionScenarios.findings(it, "DEAD_LETTERS_OPEN")))
        .without("command");
    List<ObjectNode> positions =
        site.pages("dead-letters/billing", "deadLetters", limit())
            .json()
            .path("deadLetters")
            .valueStream()
            .map(it -> ((ObjectNode) it).deepCopy().retain("broker", "queue", "offset"))
            .toList();
    site.rest("POST dead-letters/billing/resends {'messages':" + positions.subList(1, 3) + "}");
    site.rest("POST dead-letters/billing/resends {'messages':" + positions + " }")
        .refused()
        .without("detail");
    site.rest("POST dead-letters/billing/moves {'all':{'search':'bills-0'},'targetTopic':'bills'}");
    site.pages("dead-letters/billing", "deadLetters", size);
    site.rest("POST dead-letters/billing/purges {'all':{}}").refused();
    site.rest("POST dead-letters/billing/purges {'all':{},'expected':1}").refused();
    site.mq("dead-letter purge billing --all --yes");
  }

  void handledLetters() {
    fill("payments");
    site.rest("POST groups {'name':'crediting'}");
    site.rest("POST groups {'name':'crediting-dead-letters'}");
    List<JsonNode> receipts =
        site.receive("HTTP", "crediting", "payments", size).json().findValues("receipt");
    site.http("POST groups/crediting/dead {'error':'no account','receipts':" + receipts + "}");
    site.pages("dead-letters/crediting", "deadLetters", size)
        .select(it -> it.findValuesAsString("handling"));
    String resend = "POST dead-letters/crediting/resends {'all':{}";
    String reset = "POST groups/crediting/offset-resets {'topic':'payments','to':'EARLIEST'";
    for (String request : List.of(resend, reset)) {
      assertThat(site.rest(request + "}").json().path("handled").asInt()).isEqualTo(size);
    }
    site.rest("POST groups/crediting/receive {'topic':'payments','waitMs':20}");
    assertThat(site.rest(resend + ",'handled':true}").json().path("count").asInt()).isEqualTo(size);
    site.receive("HTTP", "crediting", "payments", size).select(it -> it.path("messages").size());
    site.mq("dead-letter purge crediting --all --yes");
  }

  void delays() {
    site.rest("POST topics {'name':'later','queues':2}");
    for (int i = 0; i < size; i++) {
      site.http(
              "POST messages?topic=later&key=d"
                  + i
                  + "&orderingKey="
                  + i
                  + "&delayMs="
                  + (1 + random.nextInt(20)) * 3_600_000
                  + " body")
          .without("recallHandle");
    }
    String id =
        site.pages("delayed", "messages", limit())
            .text("/messages/" + random.nextInt(size) + "/id");
    site.rest("GET delayed/" + id);
    site.rest("DELETE delayed/" + id);
    site.rest("GET delayed/" + id).refused();
    site.rest("POST delayed/" + id + "/deliver").refused();
    site.rest(
        "POST delayed/"
            + site.pages("delayed", "messages", limit()).text("/messages/0/id")
            + "/deliver");
    site.mq("delayed list --json");
  }
}
