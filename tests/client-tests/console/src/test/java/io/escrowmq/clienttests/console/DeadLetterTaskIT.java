package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Subscription;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.By;

/** An operator resends, moves, exports and purges dead letters, and cancels a delayed message. */
@ExtendWith(OperatorFixture.Resolver.class)
@Tag("campaign")
final class DeadLetterTaskIT {
  private static final String LETTERS = "/dead-letters/refunder";
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Test
  void handlesDeadLettersByTheirError(OperatorFixture fixture) throws Exception {
    RestUser rest = fixture.rest();

    sendRefunds(fixture);
    AtomicBoolean repaired = new AtomicBoolean();
    List<String> refunded = new CopyOnWriteArrayList<>();
    try (EscrowClient client = fixture.client();
        Subscription _ =
            client.listen(
                Listening.to("refunds", "refunder").attempts(1),
                message -> {
                  if (!repaired.get()) {
                    throw new IllegalStateException(message.text() + " refund");
                  }
                  refunded.add(message.topic() + " " + message.text());
                })) {
      await().atMost(TIMEOUT).untilAsserted(() -> assertRemaining(rest, 3));
      repaired.set(true);

      handleInConsole(fixture.browser());

      assertThat(rest.send(200, "POST", LETTERS + "/resends", "{'all':{'error':'late'}}"))
          .contains("\"count\":0", "\"resentBefore\":1");
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> assertThat(refunded).containsExactly("refunds late"));
    }
    int remaining = 1;
    assertRemaining(rest, remaining);
    assertThat(rest.get(200, LETTERS)).contains("late refund").doesNotContain("duplicate");
    assertThat(rest.get(200, LETTERS + "/export")).contains("\"body\":\"late\"");
    rest.send(409, "POST", LETTERS + "/purges", "{'all':{},'expected':" + (remaining - 1) + "}");
    rest.send(200, "POST", LETTERS + "/purges", "{'all':{},'expected':" + remaining + "}");
    assertThat(rest.get(200, "/dead-letters")).doesNotContain("refunder");
    for (String action : List.of("resend", "move", "export", "purge")) {
      assertThat(audit(fixture, "dead-letter." + action))
          .contains("refunder", "\"user\":\"admin\"");
    }
  }

  private static void sendRefunds(OperatorFixture fixture) throws Exception {
    fixture.rest().send(201, "POST", "/topics", "{'name':'refunds','queues':1}");
    fixture.rest().send(201, "POST", "/topics", "{'name':'refunds-review','queues':1}");
    // In a cluster, the three dead letters have the same position on different brokers.
    List<String> bodies = List.of("late", "disputed", "duplicate");
    for (String body : bodies) {
      String broker = fixture.brokers().get(bodies.indexOf(body) % fixture.brokers().size());
      fixture
          .rest()
          .send(
              201,
              "POST",
              "/messages?broker=" + broker,
              "{'topic':'refunds','keys':['refund-%s'],'body':'%s'}"
                  .formatted(body.length(), body));
    }
  }

  private static void handleInConsole(Browser browser) {
    browser.open("dead-letters/refunder?to=2001-01-01T00:00:00Z");
    browser.sees("Nothing matches");
    browser.open("dead-letters/refunder");
    browser.sees("IllegalStateException: late refund");
    browser.screenshot("dead-letters");
    browser.click("Export…");
    browser.click("Export");
    browser.sees("3 messages exported");

    browser.click(By.cssSelector("input[aria-label='Select refund-8']"));
    browser.click("Move…");
    browser.write("targetTopic", "refunds-review");
    browser.sees("1 message will be moved");
    browser.screenshot("dead-letters-move");
    browser.click("Move");
    browser.sees("1 message moved");
    browser.seesNoMore("disputed");

    browser.click("refund-9");
    browser.sees("java.lang.IllegalStateException: duplicate refund");
    browser.screenshot("dead-letter");
    browser.click("Purge…");
    browser.sees("1 message will be purged");
    browser.click("Purge");
    browser.sees("1 message purged");
    browser.seesNoMore("duplicate");

    browser.enter("error", "LATE");
    browser.sees("All matches");
    browser.click("Resend…");
    browser.sees("1 message will be resent", "--error=LATE");
    browser.click("Resend");
    browser.sees("1 message resent");
  }

  @Test
  void resendsHandledLettersOnlyOnRequest(OperatorFixture fixture) throws Exception {
    RestUser rest = fixture.rest();
    String letters = "/dead-letters/credit-bank";
    rest.send(201, "POST", "/topics", "{'name':'bank-credits','queues':1}");
    rest.send(
        201, "POST", "/messages", "{'topic':'bank-credits','keys':['credit-1'],'body':'100 EUR'}");
    try (EscrowClient client = fixture.client();
        Subscription _ =
            client.listen(
                Listening.to("bank-credits", "credit-bank").attempts(1),
                _ -> {
                  throw new IllegalStateException("no account");
                });
        Subscription _ =
            client.listen(Listening.to("%DLQ%credit-bank", "credit-bank-dead-letters"), _ -> {})) {
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> assertThat(rest.get(200, letters)).contains("\"DONE\""));

      Browser browser = fixture.browser();
      browser.open("dead-letters/credit-bank");
      browser.sees("no account", "done");
      browser.screenshot("dead-letters-handled");
      browser.click("Resend…");
      browser.sees("1 is left out");
      browser.screenshot("dead-letters-handled-resend");
      browser.tick("handled");
      browser.sees("1 message will be resent", "--handled");
      browser.leave();
    }
    rest.send(200, "POST", letters + "/purges", "{'all':{},'expected':100}");
  }

  @Test
  void cancelsADelayedMessage(OperatorFixture fixture) throws Exception {
    RestUser rest = fixture.rest();
    String broker = fixture.brokers().getLast();
    rest.send(201, "POST", "/topics", "{'name':'standing-orders','queues':1}");
    rest.send(
        201,
        "POST",
        "/messages?broker=" + broker,
        "{'topic':'standing-orders','keys':['rent'],'body':'900 EUR','deliverAt':'%s'}"
            .formatted(Instant.now().plus(Duration.ofHours(1))));
    String id = RestUser.field(rest.get(200, "/delayed?key=rent&broker=" + broker), "id");
    rest.send(200, "DELETE", "/delayed/" + id + "?preview=true", "");

    Browser browser = fixture.browser();

    browser.open("delayed?topic=standing-orders");
    browser.click(By.cssSelector("a.row"));
    browser.sees("900 EUR");
    browser.screenshot("delayed-message");
    browser.click("Cancel delivery…");
    browser.sees("never delivered to standing-orders");
    browser.write("reason", "tenant moved");
    browser.click("Cancel delivery");
    browser.sees("Delivery cancelled", "Nothing matches");

    rest.get(404, "/delayed/" + id);
    assertThat(rest.get(200, "/audit?action=message.cancel&broker=" + broker))
        .contains("tenant moved");
  }

  private static String audit(OperatorFixture fixture, String action) throws Exception {
    return fixture.rest().get(200, "/audit?action=" + action);
  }

  private static void assertRemaining(RestUser rest, int count) throws Exception {
    assertThat(rest.get(200, "/dead-letters?search=refunder"))
        .contains("\"messages\":" + count + ",");
  }
}
