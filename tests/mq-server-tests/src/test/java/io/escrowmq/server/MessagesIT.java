package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Flow;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests browsing, tracing and sending messages, and dead letters, over REST and the command line.
 * Each case has its own topics and groups.
 */
final class MessagesIT {

  private static final String MESSAGES = "/api/v1/messages";
  private static final String LETTERS = "/api/v1/dead-letters";

  @TempDir private static Path directory;
  private static RunningServer server;

  @BeforeAll
  static void start() {
    server = RunningServer.start(directory);
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void aTopicIsLookedThroughNewestFirst() throws Exception {
    topic("browsed", 3);
    for (int i = 0; i < 7; i++) {
      SampleSend.send(broker(), "browsed", i % 3, "k" + i, "body " + i).join();
    }
    List<String> keys = new ArrayList<>();
    String cursor = "";
    do {
      JsonNode page = server.json(MESSAGES + "?topic=browsed&limit=3" + cursor);
      assertThat(page.path("complete").asBoolean()).isEqualTo(page.path("nextCursor").isNull());
      page.path("messages").forEach(it -> keys.add(it.at("/keys/0").asString()));
      String next = page.path("nextCursor").asString("");
      cursor = next.isEmpty() ? "" : "&cursor=" + next;
    } while (!cursor.isEmpty());
    assertThat(keys).containsExactlyInAnyOrder("k0", "k1", "k2", "k3", "k4", "k5", "k6");
    assertThat(keys.indexOf("k6")).isLessThan(keys.indexOf("k3"));

    JsonNode queue = server.json(MESSAGES + "?topic=browsed&queue=0&offset=1&limit=1");
    assertThat(queue.at("/messages/0/keys/0").asString()).isEqualTo("k3");
    assertThat(queue.path("complete").asBoolean()).isFalse();
    String after = "&cursor=" + queue.path("nextCursor").asString();
    JsonNode rest = server.json(MESSAGES + "?topic=browsed&queue=0&offset=1" + after);
    assertThat(rest.path("messages").size()).isEqualTo(1);
    assertThat(rest.at("/messages/0/keys/0").asString()).isEqualTo("k6");
    assertThat(rest.path("complete").asBoolean()).isTrue();
    String none = "&from=2000-01-01T00:00:00Z&to=2000-01-02T00:00:00Z";
    assertThat(server.json(MESSAGES + "?topic=browsed" + none).path("messages").isEmpty()).isTrue();
  }

  @Test
  void aTopicIsSearchedForWhatIsInItsMessages() throws Exception {
    topic("sought", 2);
    for (String message :
        List.of(
            "{\"topic\":\"sought\",\"body\":\"a Gift for Zoë\"}",
            "{\"topic\":\"sought\",\"body\":\"x\",\"keys\":[\"gift-17\"]}",
            "{\"topic\":\"sought\",\"body\":\"x\",\"properties\":{\"kind\":\"GIFT\"}}",
            "{\"topic\":\"sought\",\"body\":\"x\",\"tag\":\"bill\"}")) {
      assertThat(server.request("POST", MESSAGES, message).statusCode()).isEqualTo(201);
    }
    JsonNode gifts = server.json(MESSAGES + "?topic=sought&search=gift");
    assertThat(gifts.path("messages").size()).isEqualTo(3);
    assertThat(gifts.path("complete").asBoolean()).isTrue();
    assertThat(gifts.path("scanned").asLong()).isEqualTo(4);
    assertThat(server.json(MESSAGES + "?topic=sought&search=kind%3Dgift").path("messages").size())
        .isEqualTo(1);
    assertThat(server.json(MESSAGES + "?topic=sought&search=zo%C3%AB").path("messages").size())
        .isEqualTo(1);
    assertThat(server.json(MESSAGES + "?topic=sought&search=TAGS").path("messages"))
        .as("names that the system gives are no content")
        .isEmpty();
    JsonNode first = server.json(MESSAGES + "?topic=sought&search=gift&limit=1");
    assertThat(first.path("complete").asBoolean()).isFalse();
    assertThat(first.path("backTo").asString()).startsWith("20");
    String rest = "&cursor=" + first.path("nextCursor").asString();
    assertThat(server.json(MESSAGES + "?topic=sought&search=gift" + rest).path("messages").size())
        .isEqualTo(2);
  }

  @Test
  void whatCannotBeLookedAtIsRefused() throws Exception {
    topic("refusing", 1);
    for (String wrong :
        List.of(
            "?topic=refusing&limit=501",
            "?topic=refusing&limit=0",
            "?topic=refusing&cursor=1-x-3",
            "?topic=refusing&cursor=17",
            "?topic=refusing&from=yesterday",
            "?topic=refusing&queue=1",
            "?topic=refusing&offset=1",
            "?topic=refusing&queue=0&offset=-1",
            "?topic=refusing&queue=0&offset=0&search=x",
            "?topic=refusing&key=k&search=x",
            "/refusing/-1/0")) {
      HttpResponse<String> answer = server.get(MESSAGES + wrong);
      assertThat(answer.statusCode()).as(wrong).isEqualTo(400);
      assertThat(answer.body()).as(wrong).contains("INVALID_PARAMETER", "hint");
    }
    assertThat(server.get(MESSAGES + "?topic=nowhere").statusCode()).isEqualTo(404);
    assertThat(server.get(MESSAGES + "/nowhere/0/0").statusCode()).isEqualTo(404);
    assertThat(server.get(MESSAGES + "/refusing/0/0").body()).contains("MESSAGE_NOT_FOUND");
  }

  @Test
  void aMessageIsSentByHandAndShown() throws Exception {
    topic("tried", 1);
    HttpResponse<String> sent =
        server.request(
            "POST",
            MESSAGES,
            """
            {"topic":"tried","tag":"gold","keys":["a","b"],"body":"{\\"amount\\":10.50}",
             "properties":{"colour":"red"}}\
            """);
    assertThat(sent.statusCode()).isEqualTo(201);
    JsonNode receipt = new JsonMapper().readTree(sent.body());
    assertThat(receipt.path("offset").asLong(-1)).isZero();

    JsonNode shown = server.json(MESSAGES + "/tried/0/0");
    assertThat(shown.path("uniqueId")).isEqualTo(receipt.path("uniqueId"));
    assertThat(shown.path("tags").asString()).isEqualTo("gold");
    assertThat(shown.path("keys").size()).isEqualTo(2);
    assertThat(shown.at("/properties/colour").asString()).isEqualTo("red");
    assertThat(shown.at("/preview/kind").asString()).isEqualTo("JSON");
    assertThat(shown.at("/preview/text").asString()).isEqualTo("{\n  \"amount\": 10.50\n}");
  }

  @Test
  void aMessageIsReadAsProgramsSendIt() throws Exception {
    topic("programs", 1);
    String parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    String json = "{\"topic\":\"programs\",\"body\":{\"für\":10.50},\"properties\":{\"sum\":1.10}}";
    String[] headers = {
      "Content-Type",
      "application/json; charset=ISO-8859-1",
      "Content-Encoding",
      "gzip",
      "traceparent",
      parent
    };

    HttpResponse<String> sent = server.post(MESSAGES, gzip(json.getBytes(ISO_8859_1)), headers);

    assertThat(sent.statusCode()).as(sent.body()).isEqualTo(201);
    JsonNode shown = server.json(MESSAGES + "/programs/0/0");
    assertThat(shown.at("/preview/text").asString()).isEqualTo("{\n  \"für\": 10.50\n}");
    assertThat(shown.at("/properties/sum").asString()).isEqualTo("1.10");
    assertThat(shown.at("/properties/traceparent").asString()).isEqualTo(parent);
    assertThat(server.post(MESSAGES, json.getBytes(ISO_8859_1), headers).body())
        .contains("Content-Encoding");
    assertThat(server.post(MESSAGES, gzip(new byte[26 << 20]), headers).statusCode())
        .isEqualTo(413);
  }

  private static byte[] gzip(byte[] plain) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
      out.write(plain);
    }
    return bytes.toByteArray();
  }

  @Test
  void aQueryRefusesSecondsAndTakesAnUnencodedOffset() throws Exception {
    topic("timed", 1);

    assertThat(server.get(MESSAGES + "?topic=timed&from=1798000000").body())
        .contains("looks like seconds");
    assertThat(server.get(MESSAGES + "?topic=timed&from=2020-01-01T08:00:00+08:00").statusCode())
        .isEqualTo(200);
  }

  @Test
  void aMessageThatNobodyCouldSendIsRefused() throws Exception {
    topic("strict", 1);
    for (String wrong :
        List.of(
            "{\"topic\":\"strict\"}",
            "{\"body\":\"x\"}",
            "{\"topic\":\"strict\",\"body\":\"x\",\"properties\":{\"TRAN_MSG\":\"true\"}}",
            "{\"topic\":\"strict\",\"body\":\"x\",\"properties\":{\"a\":null}}",
            "{\"topic\":\"strict\",\"body\":\"x\",\"tag\":\"a\\u0001b\"}",
            "{\"topic\":\"strict\",\"body\":\"x\",\"deliverAt\":\"soon\"}",
            "{\"topic\":\"strict\",\"body\":\"x\",\"deliverAt\":\"2999-01-01T00:00:00Z\"}")) {
      assertThat(server.request("POST", MESSAGES, wrong).statusCode()).as(wrong).isEqualTo(400);
    }
    String elsewhere = "{\"topic\":\"nowhere\",\"body\":\"x\"}";
    assertThat(server.request("POST", MESSAGES, elsewhere).statusCode()).isEqualTo(404);
    assertThat(server.json(MESSAGES + "?topic=strict").path("messages").isEmpty()).isTrue();
  }

  @Test
  void delayedMessagesAreSeenBeforeTheyAreVisible() throws Exception {
    topic("later", 1);
    String at = java.time.Instant.now().plusSeconds(3_000).toString();
    String wish = "{\"topic\":\"later\",\"body\":\"x\",\"deliverAt\":\"" + at + "\"}";
    HttpResponse<String> sent = server.request("POST", MESSAGES, wish);
    assertThat(sent.statusCode()).isEqualTo(201);
    assertThat(sent.body()).doesNotContain("offset");
    JsonNode delayed = server.json("/api/v1/delayed?topic=later");
    assertThat(delayed.path("total").asLong()).isEqualTo(1);
    assertThat(delayed.at("/messages/0/dueAt").asString())
        .isEqualTo(at.replaceAll("(\\.\\d{3})\\d*Z", "$1Z"));
    assertThat(server.json("/api/v1/delayed").path("total").asLong()).isEqualTo(1);
    assertThat(server.json("/api/v1/delayed?search=LATE").path("messages")).hasSize(1);
    assertThat(server.json("/api/v1/delayed?search=sooner").path("messages")).isEmpty();
    assertThat(server.get("/api/v1/delayed?cursor=x").statusCode()).isEqualTo(400);
    assertThat(server.get("/api/v1/delayed?limit=9999").statusCode()).isEqualTo(400);
  }

  @Test
  void aSearchSelectsAWholeDayAndNamesAnAbsentField() throws Exception {
    topic("daily", 1);
    SampleSend.send(broker(), "daily", "k", "{\"payer\":{\"iban\":1}}").join();
    String daily = MESSAGES + "?topic=daily";
    assertThat(server.json(daily + "&where=$.payer.iban%3D1").path("messages")).hasSize(1);
    assertThat(server.json(daily + "&where=iban%3D1").path("note").asString())
        .contains("no field iban");
    assertThat(server.json(daily + "&where=payer.iban%3D2").has("note")).isFalse();
    assertThat(server.json("/api/v1/audit?search=nowhere").path("entries")).isEmpty();
    for (String list : List.of(daily, daily + "&key=k")) {
      String day = server.json(list).at("/messages/0/storedAt").asString().substring(0, 10);
      assertThat(server.json(list + "&from=" + day + "&to=" + day).path("messages")).hasSize(1);
    }
    String audit = "/api/v1/audit?search=DAILY";
    String day = server.json(audit).at("/entries/0/at").asString().substring(0, 10);
    assertThat(server.json(audit + "&from=" + day + "&to=" + day).path("entries")).hasSize(1);
  }

  @Test
  void aLifeBeginsWithTheTransactionAndEndsWithTheGroups() throws Exception {
    topic("lived", 1);
    broker().operations().groups().createOrUpdate(GroupConfig.of("ahead", 16));
    String handle = SampleSend.half(broker(), "lived", "t");
    SampleSend.end(broker(), handle, Decision.COMMIT);
    broker().offsets().commit("ahead", new QueueId("lived", 0), 1);
    // The transaction list shows a decision shortly after the producer gets its response.
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> server.get(MESSAGES + "/lived/0/0/life").body().contains("HELD"));
    JsonNode life = server.json(MESSAGES + "/lived/0/0/life");
    assertThat(life.at("/steps/0/detail").asString()).contains("producers", handle);
    assertThat(life.at("/steps/1/what").asString()).isEqualTo("STORED");
    assertThat(life.at("/steps/1/detail").asString()).startsWith("committed by producer");
    assertThat(life.path("groups").toString())
        .isEqualTo("[{\"group\":\"ahead\",\"state\":\"PASSED\",\"attempts\":0}]");
    assertThat(server.json("/api/v1/lookup?key=" + handle).at("/matches/0/stored/history"))
        .isEqualTo(life);
    assertThat(
            server.json("/api/v1/transactions?state=committed&search=LIVED").path("transactions"))
        .hasSize(1);
    assertThat(
            server.json("/api/v1/transactions?state=committed&search=unlived").path("transactions"))
        .isEmpty();
    assertThat(server.get("/api/v1/lookup").statusCode()).isEqualTo(400);
    assertThat(server.get(MESSAGES + "/lived/0/9/life").statusCode()).isEqualTo(404);
  }

  @Test
  void deadLettersAreFoundAndSentAgainOnce() throws Exception {
    dead("buried", "buriers", "first", "second", "third");
    JsonNode groups = server.json(LETTERS + "?search=BURI");
    assertThat(groups.at("/groups/0/group").asString()).isEqualTo("buriers");
    assertThat(groups.at("/groups/0/messages").asLong()).isEqualTo(3);

    JsonNode letters = server.json(LETTERS + "/buriers?search=SECOND");
    assertThat(letters.path("total").asLong()).isEqualTo(3);
    assertThat(letters.path("deadLetters").size()).isEqualTo(1);
    JsonNode letter = letters.at("/deadLetters/0");
    assertThat(letter.path("topic").asString()).isEqualTo("buried");
    assertThat(letter.path("reason").asString()).isEqualTo("GIVEN_UP");
    assertThat(letter.path("attempts").asInt()).isEqualTo(1);
    assertThat(letter.has("resentAt")).isFalse();
    assertThat(server.json(LETTERS + "/buriers/reasons").path("reasons").toString())
        .startsWith("[{\"topic\":\"buried\",\"reason\":\"GIVEN_UP\",\"messages\":3,");
    assertThat(mq("dead-letter exceptions buriers").out()).containsPattern("TEXT\\s+3 ");

    String resends = LETTERS + "/buriers/resends";
    String second = "{\"messages\":[{\"queue\":0,\"offset\":1}]";
    JsonNode preview = post(resends, second + ",\"preview\":true}", 200);
    assertThat(preview.path("applied").asBoolean()).isFalse();
    assertThat(preview.path("count").asLong()).isEqualTo(1);
    assertThat(preview.path("to").asString()).isEqualTo("GROUP");
    assertThat(post(resends, second + ",\"reason\":\"ticket 7\"}", 200).path("applied").asBoolean())
        .isTrue();
    assertThat(server.json(LETTERS + "?search=URIER").at("/groups/0/open").asLong()).isEqualTo(2);
    assertThat(mq("dead-letter list").out()).containsPattern("buriers +3 .*Z +2");
    assertThat(post(resends, second + "}", 409).path("code").asString()).isEqualTo("RESENT_BEFORE");
    assertThat(server.json(LETTERS + "/buriers?search=second").at("/deadLetters/0").has("resentAt"))
        .isTrue();
    assertThat(server.get(MESSAGES + "/buried/0/1/life").body()).contains("RESENT", "ticket 7");
    assertThat(server.get("/api/v1/audit?action=dead-letter.resend&subject=buriers").body())
        .contains("ticket 7", "\"messages\":1");

    String all = "{\"all\":{\"topic\":\"buried\"}";
    assertThat(post(resends, all + ",\"expected\":1}", 409).path("code").asString())
        .isEqualTo("MORE_THAN_EXPECTED");
    JsonNode rest = post(resends, all + ",\"expected\":2}", 200);
    assertThat(rest.path("count").asLong()).isEqualTo(2);
    assertThat(rest.path("resentBefore").asLong()).isEqualTo(1);
    assertThat(post(resends, all + ",\"again\":true}", 200).path("count").asLong()).isEqualTo(3);
    assertThat(server.json("/api/v1/topics/%25RETRY%25buriers").path("messages").asLong())
        .isEqualTo(6);
  }

  @Test
  void aChangeTakesThePreviewedLettersAfterItsRelativeTimesHaveMoved() throws Exception {
    dead("previewed", "previewers", "seen");
    topic("reviewed", 1);
    String moves = LETTERS + "/previewers/moves";
    String request =
        "{'all':{'from':'%s','to':'now'},'targetTopic':'reviewed',%s}".replace('\'', '"');
    JsonNode preview = post(moves, request.formatted("1h", "\"preview\":true"), 200);
    dead("unpreviewed", "previewers", "later");

    // The shorter age has the effect of an hour between the preview and its confirmation.
    post(moves, request.formatted("0s", "\"cursor\":" + preview.path("previewCursor")), 200);

    assertThat(server.get(LETTERS + "/previewers").body())
        .contains("key-later")
        .doesNotContain("key-seen");
    assertThat(broker().operations().traffic().counts())
        .containsEntry(new Flow.Meter(Flow.Kind.SENT, "reviewed", ""), 1L);
  }

  @Test
  void aLetterWithTheWholeKeyComesFirstAndOnce() throws Exception {
    dead("keyed", "keyers", "1", "11", "12", "2");
    List<String> found = new ArrayList<>();
    String cursor = "";
    do {
      JsonNode page = server.json(LETTERS + "/keyers?search=key-1&limit=1" + cursor);
      page.path("deadLetters").forEach(it -> found.add(it.at("/keys/0").asString()));
      cursor = page.has("nextCursor") ? "&cursor=" + page.path("nextCursor").asString() : "";
    } while (!cursor.isEmpty());
    assertThat(found).containsExactly("key-1", "key-12", "key-11");
    assertThat(server.json(LETTERS + "/keyers?search=key-1&topic=other").path("deadLetters"))
        .isEmpty();
  }

  @Test
  void whatCannotBeSentAgainIsRefused() throws Exception {
    dead("kept", "keepers", "only");
    String resends = LETTERS + "/keepers/resends";
    for (String wrong :
        List.of(
            "{}",
            "{\"messages\":[]}",
            "{\"messages\":[{\"queue\":0}]}",
            "{\"messages\":[null]}",
            "{\"messages\":[{\"queue\":-1,\"offset\":0}]}",
            "{\"messages\":[{\"queue\":0,\"offset\":0}],\"all\":{}}",
            "{\"all\":{},\"cursor\":\"9-9-9-9\"}",
            "{\"all\":{\"from\":\"x\"}}")) {
      post(resends, wrong, 400);
    }
    post(resends, "{\"messages\":[{\"queue\":0,\"offset\":1}]}", 404);
    post(resends, "{\"messages\":[{\"queue\":5,\"offset\":0}]}", 404);
    post(LETTERS + "/nobody/resends", "{\"all\":{}}", 404);
    assertThat(server.get(LETTERS + "/nobody").statusCode()).isEqualTo(404);
    assertThat(server.get(LETTERS + "/keepers?limit=0").statusCode()).isEqualTo(400);
    assertThat(server.json(LETTERS + "/keepers").at("/deadLetters/0").has("resentAt")).isFalse();
  }

  @Test
  void aPrioritySurvivesAnExportAndAnImport(@TempDir Path files) {
    String data = "--data=" + directory;
    String file = files.resolve("urgent.jsonl").toString();
    broker()
        .topics()
        .createOrUpdate(
            new TopicConfig("urgent", 8, 8, 6, 0, false, Map.of("message.type", "PRIORITY")));

    CliRun.of("message", "send", "urgent", "a", "--priority", "5", data);
    CliRun.of(
        "message", "tail", "urgent", "--from-beginning", "--exit-at-end", "--output", file, data);
    CliRun imported = CliRun.of("message", "send", "urgent", "--file", file, data);

    assertThat(broker().offsets().bounds(new QueueId("urgent", 5)).max())
        .as(imported.err())
        .isEqualTo(2);
  }

  @Test
  void theCommandLineClientDoesTheSame() throws Exception {
    String data = "--data=" + directory;
    dead("shell", "shellers", "one", "two");
    CliRun browsed = CliRun.of("message", "browse", "shell", data);
    assertThat(browsed.code()).as(browsed.err()).isZero();
    assertThat(browsed.out()).contains("OFFSET", "one", "two").doesNotContain("ORDERING KEY");
    assertThat(CliRun.of("topic", "create", "shell-keyed", data).code()).isZero();
    assertThat(
            CliRun.of("message", "send", "shell-keyed", "2", "--ordering-key", "/home", data)
                .code())
        .isZero();
    assertThat(CliRun.of("message", "browse", "shell-keyed", data).out())
        .contains("ORDERING KEY", "/home");
    CliRun found = CliRun.of("message", "browse", "shell", "--search", "ONE", data);
    assertThat(found.code()).as(found.err()).isZero();
    assertThat(found.out()).contains("one").doesNotContain("two", "more");
    assertThat(CliRun.of("message", "show", "shell", "0", "0", data).out())
        .contains("shellers", "dead", "one");
    assertThat(CliRun.of("message", "send", "shell", "three", "--key", "k3", data).out())
        .contains("offset 2");
    assertThat(CliRun.of("message", "send", "shell", "four", "--ordering-key", "ann", data).code())
        .isZero();
    assertThat(CliRun.of("message", "show", "shell", "0", "3", data).out()).contains("four", "ann");
    assertThat(CliRun.of("dead-letter", "list", data).out()).contains("shellers");
    assertThat(CliRun.of("dead-letter", "show", "shellers", data).out())
        .contains("given up", "two", " NoFunds: 5 cents short");
    CliRun sent = CliRun.of("dead-letter", "resend", "shellers", "--all", "--yes", data);
    assertThat(sent.code()).as(sent.err()).isZero();
    assertThat(sent.out()).contains("2 dead letters", "again to group shellers");
    CliRun twice = CliRun.of("dead-letter", "resend", "shellers", "0-0", data);
    assertThat(twice.code()).isEqualTo(4);
    assertThat(twice.err()).contains("--again");
  }

  @Test
  void handledLettersAreLeftOutAndCountedUnlessTheOperatorIncludesThem() throws Exception {
    dead("refunded", "crediting", "one", "two");
    assertThat(mq("group create crediting-dead-letters").code()).isZero();

    assertThat(mq("dead-letter resend crediting --all --yes").out())
        .contains("sent 0", "skipping 2", "--handled");
    assertThat(mq("dead-letter resend crediting 0-0").err()).contains("--handled");
    assertThat(mq("dead-letter show crediting").out()).contains("pending");
    assertThat(mq("group reset crediting refunded --earliest --preview").out())
        .contains("2 left out", "--handled");

    assertThat(mq("dead-letter resend crediting 0-0 --handled").out()).startsWith("sent 1");
    assertThat(mq("group reset crediting refunded --earliest --handled --yes").out())
        .startsWith("reset")
        .doesNotContain("left out");
    assertThat(mq("dead-letter show crediting").out()).doesNotContain("pending");
  }

  @Test
  void theCommandLineMovesExportsAndPurges(@TempDir Path exports) throws Exception {
    dead("sorted", "sorters", "one", "two", "three");
    topic("sorted-out", 1);
    assertThat(mq("dead-letter purge sorters 0-1").err()).contains("--yes");
    assertThat(mq("dead-letter purge sorters 0-1 --error other --yes").code()).isEqualTo(2);
    assertThat(mq("dead-letter purge sorters --all --error other --yes").out())
        .startsWith("purged 0");
    assertThat(mq("dead-letter purge sorters --all --error nofunds --from 1h --preview").out())
        .startsWith("would purge 3");
    assertThat(mq("dead-letter move sorters 0-1 --target-topic sorted-out --yes").out())
        .startsWith("moved 1 dead letter to topic sorted-out");
    assertThat(mq("dead-letter resend sorters 0-1").code()).isEqualTo(3);
    assertThat(mq("dead-letter export sorters 0-2").out())
        .hasLineCount(1)
        .contains("three", "5 cents short");

    Path file = exports.resolve("letters.jsonl");
    assertThat(mq("dead-letter export sorters --all --output " + file).code()).isZero();
    assertThat(file).content().hasLineCount(2).containsSubsequence("key-one", "key-three");
    post(LETTERS + "/sorters/purges", "{\"all\":{},\"targetTopic\":\"sorted-out\"}", 400);
    assertThat(post(LETTERS + "/sorters/purges", "{\"all\":{}}", 409).path("detail").asString())
        .contains("would lose 2 dead letters");
    assertThat(mq("dead-letter purge sorters --all --yes").out()).startsWith("purged 2");
    assertThat(mq("dead-letter list").out()).doesNotContain("sorters");
  }

  @Test
  void theCommandLineCancelsADelayedMessage() throws Exception {
    topic("postponed", 1);
    assertThat(
            mq("message send postponed rent --key r-1 --deliver-at "
                    + Instant.now().plusSeconds(3600))
                .code())
        .isZero();
    String id = server.json("/api/v1/delayed?key=r-1").at("/messages/0/id").asString();

    assertThat(mq("delayed list --key r-1").out()).contains(id);
    assertThat(mq("delayed list --key r-2").out()).doesNotContain(id);
    assertThat(mq("delayed show " + id).out()).contains("rent", "KEYS=r-1");
    assertThat(mq("delayed cancel --preview " + id).out()).startsWith("would cancel");
    assertThat(mq("delayed cancel --yes " + id).out()).startsWith("cancelled");
    assertThat(mq("delayed cancel --yes " + id).code()).isEqualTo(3);
  }

  @Test
  void theCommandLineDeliversADelayedMessageNow() throws Exception {
    topic("advanced", 1);
    String due = LocalDate.now(ZoneOffset.UTC).plusDays(2) + "T08:30:00+0100";
    assertThat(mq("message send advanced wage --key w-1 --deliver-at " + due).code()).isZero();
    String id = server.json("/api/v1/delayed?key=w-1").at("/messages/0/id").asString();

    assertThat(mq("delayed deliver --preview " + id).out())
        .startsWith("would deliver")
        .contains("T07:30:00Z");
    assertThat(mq("delayed deliver --yes --reason holiday " + id).out()).startsWith("delivered");
    assertThat(mq("delayed deliver --yes " + id).code()).isEqualTo(3);

    assertThat(server.json("/api/v1/messages?topic=advanced").path("messages")).hasSize(1);
    assertThat(server.json("/api/v1/audit?action=deliver").at("/entries/0/reason").asString())
        .isEqualTo("holiday");
    assertThat(
            server
                .json("/api/v1/lookup?key=w-1")
                .at("/matches/0/stored/history/steps/0/detail")
                .asString())
        .startsWith("delivered early by operator")
        .endsWith(": holiday");
  }

  private static CliRun mq(String command) {
    return CliRun.of((command + " --data=" + directory).split(" ", -1));
  }

  private static BrokerServices broker() {
    return server.node().broker();
  }

  private static void topic(String name, int queues) throws Exception {
    String wish = "{\"name\":\"" + name + "\",\"queues\":" + queues + "}";
    assertThat(server.request("POST", "/api/v1/topics", wish).statusCode()).isEqualTo(201);
  }

  /**
   * Sends messages that the group dead-letters at once. The group has read its retry topic before.
   */
  private static void dead(String topic, String group, String... bodies) throws Exception {
    topic(topic, 1);
    broker().operations().groups().createOrUpdate(GroupConfig.of(group, 16));
    broker().offsets().commit(group, new QueueId("%RETRY%" + group, 0), 0);
    QueueId queue = new QueueId(topic, 0);
    for (String body : bodies) {
      SampleSend.send(broker(), topic, "key-" + body, body).join();
    }
    for (Message message : broker().offsets().look(queue, 0, bodies.length)) {
      broker()
          .sending()
          .sendBack(
              new SendBackRequest(
                  group,
                  message.position(),
                  "",
                  -1,
                  OptionalInt.empty(),
                  1,
                  new ConsumerFailure("bank.NoFunds", "5 cents short")))
          .toCompletableFuture()
          .join();
    }
    broker().offsets().commit(group, queue, bodies.length);
  }

  private static JsonNode post(String path, String body, int status) throws Exception {
    HttpResponse<String> answer = server.request("POST", path, body);
    assertThat(answer.statusCode()).as(body + " " + answer.body()).isEqualTo(status);
    return new JsonMapper().readTree(answer.body());
  }
}
