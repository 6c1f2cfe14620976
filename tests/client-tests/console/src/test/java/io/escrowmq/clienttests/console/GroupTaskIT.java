package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.By;

/**
 * An operator finds the cause of a lag, pauses a group, changes its retries and resets one queue.
 */
@ExtendWith(OperatorFixture.Resolver.class)
@Tag("campaign")
final class GroupTaskIT {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  void skipsTheMessageThatBlocksAnOrderedGroup(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    fixture.rest().send(201, "POST", "/topics", "{'name':'postings','queues':2}");
    List<String> booked = new CopyOnWriteArrayList<>();
    try (EscrowClient client = fixture.client()) {
      for (String body : List.of("poison", "second", "third")) {
        client.send(Outgoing.to("postings", body).orderedBy("account-7"));
      }
      failOnPoison(client, booked);
      browser.open("groups/posting-ledger");
      browser.sees("Lag: 3", "Waiting keys", "1 failed attempt", "unknown currency", "Owner: ");
      browser.screenshot("group-blocked");
      browser.click("Retry now…");
      confirm(browser, "2 failed attempts");
      browser.click("account-7");
      browser.sees("poison");
      browser.back();
      browser.click("Skip…");
      browser.sees("becomes a dead letter");
      browser.screenshot("group-skip");
      browser.click(By.cssSelector("dialog button.danger"));
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> assertThat(booked).containsExactly("second", "third"));
      assertThat(fixture.rest().get(200, "/dead-letters/posting-ledger")).contains("SKIPPED");
      // The other tests share these servers.
      fixture
          .rest()
          .send(200, "POST", "/dead-letters/posting-ledger/purges", "{'all':{},'expected':100}");
    }
  }

  @Test
  void pausesChangesRetriesAndResumes(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    RestUser rest = fixture.rest();
    rest.send(201, "POST", "/topics", "{'name':'statements','queues':1}");
    rest.send(
        201,
        "POST",
        "/groups?broker=" + fixture.brokers().getLast(),
        "{'name':'statement-printer'}");
    browser.open("groups/statement-printer");
    browser.click("Pause…");
    confirm(browser, "Paused since");
    List<Integer> attempts = new CopyOnWriteArrayList<>();
    try (EscrowClient client = fixture.client()) {
      client.listen(
          Listening.to("statements", "statement-printer"),
          message -> attempts.add(message.attempt()));
      for (int i = 0; i < 6; i++) {
        client.send(Outgoing.to("statements", "statement " + i));
      }
      browser.click("Edit settings…");
      browser.write("max-retries", "5");
      browser.write("retry-delays", "10s, 2m");
      browser.screenshot("group-retries");
      confirm(browser, "Maximum retries: 5", "Retry delays: 10s, 2m", "Lag: 6");
      assertThat(rest.get(200, "/groups?limit=1&search=statement-printer"))
          .contains("\"lag\":6", "PAUSED");
      assertThat(attempts).isEmpty();
      rest.send(
          409,
          "POST",
          "/groups/statement-printer/offset-resets",
          "{'topic':'statements','to':'LATEST','expected':5}");
      browser.click("Resume…");
      confirm(browser, "resumed");
      await().atMost(TIMEOUT).untilAsserted(() -> assertThat(attempts).hasSize(6).containsOnly(1));
    }
    assertThat(rest.get(200, "/audit?broker=" + fixture.brokers().getFirst()))
        .contains("group.pause", "group.update", "group.resume", "printer maintenance");
    assertThat(
            rest.send(
                200,
                "POST",
                "/groups/statement-printer/offset-resets",
                "{'topic':'statements','to':'EARLIEST'}"))
        .contains("\"again\":6");
    await()
        .atMost(TIMEOUT)
        .until(() -> rest.get(200, "/groups/statement-printer").contains("\"members\":[]"));
    rest.send(204, "DELETE", "/groups/statement-printer?expected=6", "");
    rest.send(404, "PUT", "/groups/statement-printer/paused", "{'paused':true}");
  }

  @Test
  void changedRetriesApplyToADefaultListener(OperatorFixture fixture) throws Exception {
    RestUser rest = fixture.rest();
    rest.send(201, "POST", "/topics", "{'name':'reminders','queues':1}");
    // With the listener's own delays, four retries would take over three minutes.
    rest.send(
        200,
        "PUT",
        "/groups/reminder-sender?create=true",
        "{'retryDelays':['1ms','1ms','1ms','1ms','1h']}");
    AtomicInteger attempts = new AtomicInteger();
    try (EscrowClient client = fixture.client()) {
      client.send(Outgoing.to("reminders", "overdue"));
      client.listen(
          Listening.to("reminders", "reminder-sender"),
          message -> {
            attempts.set(message.attempt());
            throw new IllegalStateException("no mail server");
          });
      await().atMost(TIMEOUT).until(() -> attempts.get() == 5);
      assertThat(rest.get(200, "/groups/reminder-sender")).contains("FAILING", "\"retrying\":1");
    }
  }

  private static void confirm(Browser browser, String... results) {
    browser.write("reason", "printer maintenance");
    browser.click(By.cssSelector("dialog button.primary"));
    browser.sees(results);
  }

  private static void failOnPoison(EscrowClient client, List<String> booked) {
    AtomicBoolean failed = new AtomicBoolean();
    client.listen(
        Listening.to("postings", "posting-ledger").ordered().retryAfter(Duration.ofMinutes(10)),
        message -> {
          if (message.text().equals("poison")) {
            failed.set(true);
            throw new IllegalStateException("unknown currency");
          }
          booked.add(message.text());
        });
    await().atMost(TIMEOUT).untilTrue(failed);
  }
}
