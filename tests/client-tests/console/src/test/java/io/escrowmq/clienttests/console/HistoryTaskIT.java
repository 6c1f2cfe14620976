package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.By;

/** An operator finds out since when a group lags, and what happened earlier. */
@ExtendWith(OperatorFixture.Resolver.class)
final class HistoryTaskIT {

  @Test
  void aPastIncidentIsInTheChartsAndTheFindings(OperatorFixture fixture) throws Exception {
    RestUser rest = fixture.rest();
    Browser browser = fixture.browser();
    causeIncident(fixture);
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          assertThat(values(rest, "/history/groups/night-idle", "lag").max()).hasValue(12);
          assertThat(values(rest, "/history/groups/night-failing", "deadLetters").sum())
              .isEqualTo(12);
          assertThat(rest.get(200, "/history/findings?subject=night-idle"))
              .contains("CONSUMERS_ABSENT");
          assertThat(rest.get(200, "/history/findings?subject=night-failing"))
              .contains("DEAD_LETTERS_OPEN");
        });
    for (String member : List.of("in", "out", "deadLetters")) {
      await()
          .untilAsserted(() ->
              assertThat(values(rest, "/history/topics/night", member).sum())
                  .as(member)
                  .isEqualTo(12));
    }

    browser.open("groups/night-idle");
    browser.click("24h");
    browser.sees("One point per 5m", "peak 12");
    browser.screenshot("history-group");
    browser.open("topics/night?range=7d");
    browser.sees("One point per 1h", "peak 12");
    browser.screenshot("history-topic");

    assertDenialsApply(fixture);

    rest.send(204, "DELETE", "/topics/night?expected=" + Long.MAX_VALUE, "");
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(rest.get(200, "/history/findings?subject=night-idle"))
                .doesNotContain("\"active\":true"));
    browser.open("overview");
    browser.click("6h");
    browser.sees("Past findings", "night-idle", "Acknowledgement latency");
    browser.screenshot("history-overview");
    browser.drag(By.className("u-over"), 30);
    browser.sees("No samples in this range", "No findings in this range");
  }

  private static void causeIncident(OperatorFixture fixture) throws Exception {
    RestUser rest = fixture.rest();
    rest.send(201, "POST", "/topics", "{'name':'night','queues':1}");
    rest.send(201, "POST", "/groups", "{'name':'night-idle'}");
    for (String broker : fixture.brokers()) {
      rest.send(
          200,
          "POST",
          "/groups/night-idle/offset-resets?broker=" + broker,
          "{'topic':'night','to':'EARLIEST','reason':'start'}");
    }
    try (EscrowClient client = fixture.client();
        Subscription _ =
            client.listen(
                Listening.to("night", "night-failing").attempts(1),
                _ -> {
                  throw new IllegalStateException("the ledger is down");
                })) {
      for (int i = 0; i < 12; i++) {
        client.send(Outgoing.to("night", "payment " + i));
      }
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> values(rest, "/history/topics/night", "deadLetters").sum() >= 12);
    }
  }

  private static void assertDenialsApply(OperatorFixture fixture) throws Exception {
    fixture
        .rest()
        .send(201, "PUT", "/users/night-watch", "{'secret':'night-secret','roles':['LOOK']}");
    fixture
        .rest()
        .send(
            200,
            "PUT",
            "/users/night-watch/rights",
            """
            {'entries':[{'resource':'Topic:night','actions':['All'],'decision':'DENY'},
                        {'resource':'Group:night-idle','actions':['All'],'decision':'DENY'}]}
            """);
    RestUser restricted = RestUser.basic(fixture.server().http(), "night-watch", "night-secret");
    restricted.get(403, "/history/topics/night");
    restricted.get(403, "/history/groups/night-idle");
    for (String page : List.of("/topics?limit=50&sort=size&", "/groups?limit=50&", "/overview?")) {
      assertThat(restricted.get(200, page + "broker=" + fixture.brokers().getFirst()))
          .doesNotContain("\"night-idle\"");
    }
    assertThat(restricted.get(200, "/history/findings"))
        .contains("night-failing", "leftOut")
        .doesNotContain("\"night-idle\"");
  }

  @Test
  @Tag("campaign")
  void theAuditLogShowsReadableChangesOfARange(OperatorFixture fixture) throws Exception {
    fixture.rest().send(201, "PUT", "/topics/yearly", "{'retention':{'maxAge':'365d'}}");
    fixture.rest().send(200, "PUT", "/topics/yearly", "{'retention':{'maxAge':'400d'}}");
    Browser browser = fixture.browser();

    browser.open("audit?subject=yearly&range=custom&end=2020-01-01T00:00:00Z");
    browser.sees("Nothing matches");
    browser.click("1h");
    browser.sees("retention 365d → 400d");
    browser.screenshot("history-audit");
  }

  @Test
  @Tag("campaign")
  void topicsAreSortedBySizeAndSystemTopicsAreHidden(OperatorFixture fixture) throws Exception {
    fixture.rest().send(201, "POST", "/topics", "{'name':'sized-a','queues':1}");
    fixture.rest().send(201, "POST", "/topics", "{'name':'sized-b','queues':1}");
    fixture.rest().send(201, "POST", "/groups", "{'name':'sized-readers'}");
    try (EscrowClient client = fixture.client()) {
      client.send(Outgoing.to("sized-b", "x".repeat(2_000)));
    }
    Browser browser = fixture.browser();

    browser.open("topics?search=sized");
    browser.click("Size");
    await()
        .untilAsserted(() ->
            assertThat(browser.text())
                .containsSubsequence("sized-b", "kB", "sized-a")
                .doesNotContain("%RETRY%"));
    browser.tick("system");
    browser.sees("%RETRY%sized-readers");
    browser.screenshot("history-topics");
    assertThat(fixture.rest().get(200, "/topic-usage")).contains("\"sized-b\":{\"messages\":1,");
  }

  private static LongStream values(RestUser rest, String path, String member) throws Exception {
    return Pattern.compile("\"" + member + "\":(\\d+)")
        .matcher(rest.get(200, path))
        .results()
        .mapToLong(it -> Long.parseLong(it.group(1)));
  }
}
