package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Transaction;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Lease;
import io.escrowmq.light.internal.outbox.OutboxBrokers.RejectedRow;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Report;
import io.escrowmq.light.internal.outbox.RemoteOutboxBrokers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;

/** An operator follows a payment through its states with the search box. */
@ExtendWith(OperatorFixture.Resolver.class)
@Tag("campaign")
final class PaymentTaskIT {
  private static final String TOPIC = "wires";
  private static final String KEY = "wire-4711";
  private static final Outgoing PAYMENT =
      Outgoing.to(TOPIC, "{\"payer\":{\"name\":\"<b>Li</b>\"},\"amount\":7.10,\"urgent\":true}")
          .key(KEY)
          .tag("sepa");

  @Test
  void followsAPayment(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    fixture.rest().send(201, "POST", "/topics", "{'name':'wires','queues':1}");
    fixture.rest().send(201, "POST", "/groups", "{'name':'wire-reports'}");
    resetReports(fixture, "EARLIEST");
    browser.press("/");
    browser.press(KEY, Keys.ENTER);
    finds(browser, "absent", "No message");

    try (EscrowClient client = fixture.client()) {
      reject(client, fixture);
      try (EscrowClient sender = connectSender(fixture)) {
        send(sender, browser);
      }
      consume(client, fixture);
      client.send(PAYMENT.deliverAt(Instant.now().plus(Duration.ofDays(1))));
      finds(browser, "delayed", "Delayed", "delivery due");
    }

    browser.click(By.cssSelector(".match a[href^='#/messages']"));
    browser.sees("\"name\": \"<b>Li</b>\"");
    browser.click(By.cssSelector("[aria-label='Block at line 2']"));
    browser.seesNoMore("\"name\": ");
    browser.sees("\"amount\": 7.10");
    browser.screenshot("payment-body");
    browser.onAPhone(
        Duration.ZERO,
        () -> {
          browser.open("search?q=" + KEY);
          finds(browser, "phone", "wire-ledger consumed");
          assertThat(browser.unreadable()).isEmpty();
        });
  }

  private static void reject(EscrowClient client, OperatorFixture fixture) throws Exception {
    RemoteOutboxBrokers relay = new RemoteOutboxBrokers(client);
    Lease lease = new Lease("wire-outbox", 1, "host-1");
    String broker = fixture.brokers().getLast();
    RejectedRow row =
        new RejectedRow("A1", TOPIC, KEY, "", System.currentTimeMillis(), "the body is too large");
    relay.claim(broker, lease).get();
    try {
      // The report counts a second rejected row, which it does not list.
      relay.report(broker, lease, new Report("wires", 0, 0, 2, "", List.of(row), 0)).get();
      finds(fixture.browser(), "rejected", "Rejected outbox row", "too large", "Not searched");
    } finally {
      fixture.rest().send(204, "DELETE", "/outboxes/wire-outbox", "");
    }
  }

  /** The four-eyes rule forbids transactions of the administrator. */
  private static EscrowClient connectSender(OperatorFixture fixture) throws Exception {
    fixture.rest().send(201, "PUT", "/users/wirer", "{'secret':'wirer-secret'}");
    fixture
        .rest()
        .send(
            200,
            "PUT",
            "/users/wirer/rights",
            """
            {'entries':[{'resource':'Topic:wires','actions':['Pub'],'decision':'ALLOW'},
                        {'resource':'Group:wire-senders','actions':['Pub'],'decision':'ALLOW'}]}\
            """);
    return fixture.client("wirer", "wirer-secret");
  }

  private static void send(EscrowClient client, Browser browser) {
    var transactions = client.transactions("wire-senders", _ -> Outcome.UNKNOWN);
    Transaction first = transactions.begin("first-try");
    first.send(PAYMENT);
    finds(browser, "parked", "In a parked transaction", "held wire-senders");
    first.rollback();
    finds(browser, "rolled-back", "Rolled back");
    Transaction second = transactions.begin("second-try");
    second.send(PAYMENT);
    second.commit();
    finds(browser, "waiting", "Stored", "wire-reports not consumed yet");
  }

  private static void consume(EscrowClient client, OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    CountDownLatch release = new CountDownLatch(1);
    AtomicBoolean repaired = new AtomicBoolean();
    client.listen(Listening.to(TOPIC, "wire-cards").tags("card"), _ -> {});
    client.listen(
        Listening.to(TOPIC, "wire-mailer").retryAfter(Duration.ofHours(1)),
        _ -> {
          throw new IllegalStateException("no mail server");
        });
    client.listen(
        Listening.to(TOPIC, "wire-ledger").attempts(1),
        _ -> {
          release.await();
          if (!repaired.get()) {
            throw new IllegalStateException("the account is locked");
          }
        });
    try {
      finds(
          browser,
          "in-flight",
          "wire-ledger in flight",
          "wire-mailer retrying",
          "wire-cards filtered out");
    } finally {
      release.countDown();
    }
    resetReports(fixture, "LATEST");
    finds(browser, "dead", "wire-ledger dead-lettered", "wire-reports skipped", "admin: ticket 7");

    repaired.set(true);
    browser.click("wire-ledger");
    browser.click("IllegalStateException");
    browser.sees("By exception", "All matches", "the account is locked");
    browser.screenshot("payment-exceptions");
    browser.click("Resend…");
    browser.sees("1 message will be resent");
    browser.click("Resend");
    browser.sees("1 message resent");
    browser.open("search?q=" + KEY);
    finds(browser, "consumed", "wire-ledger consumed", "resent");
  }

  private static void resetReports(OperatorFixture fixture, String to) throws Exception {
    fixture
        .rest()
        .send(
            200,
            "POST",
            "/groups/wire-reports/offset-resets",
            "{'topic':'wires','to':'%s','reason':'ticket 7'}".formatted(to));
  }

  /** Repeats the search until the page has the texts, and takes a screenshot. */
  private static void finds(Browser browser, String screenshot, String... texts) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          browser.click("Refresh");
          browser.seesNoMore("Searching…");
          assertThat(browser.text().replaceAll("\\s+", " ")).contains(texts);
        });
    browser.screenshot("payment-" + screenshot);
  }
}
