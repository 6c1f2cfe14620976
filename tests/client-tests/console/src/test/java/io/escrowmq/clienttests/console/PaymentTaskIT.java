package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Transaction;
import io.escrowmq.light.Transactions;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Lease;
import io.escrowmq.light.internal.outbox.OutboxBrokers.RejectedRow;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Report;
import io.escrowmq.light.internal.outbox.RemoteOutboxBrokers;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;

/** An operator follows a payment through its states with the search box. */
@ExtendWith(OperatorFixture.Resolver.class)
@Tag("campaign")
final class PaymentTaskIT {
  private static final String TOPIC = "wires";
  private static final String KEY = "wire-4711";
  private static final String ACCOUNT = "account-7";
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
        send(sender, fixture);
      }
      passWithoutReading(client, fixture);
      consume(client, fixture);
      client.send(PAYMENT.deliverAt(Instant.now().plus(Duration.ofDays(1))));
      finds(browser, "delayed", "Delayed", "delivery due");
      String id = RestUser.field(fixture.rest().get(200, "/delayed?topic=" + TOPIC), "id");
      fixture.rest().send(200, "DELETE", "/delayed/" + id + "?reason=duplicate", "");
      finds(
          browser,
          "cancelled",
          "Cancelled before delivery",
          "by admin: duplicate",
          "IllegalStateException: no mail server",
          "IllegalStateException: the account is locked");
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

  @Test
  void aRefusedPaymentShowsItsSaga(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    search(browser, "PAY-1");
    try (EscrowClient client = fixture.client()) {
      serve(client, "pay-debit", "'done':true");
      serve(client, "pay-credit", "'refused':'the account is closed'");
      String start =
          "{'saga':'pay','key':'PAY-1','steps':[{'name':'pay-debit','command':1},{'name':'pay-credit','command':1}]}";
      client.send(Outgoing.to("EMQ_SAGA", start.replace('\'', '"')));
      finds(
          browser,
          "refused",
          "Saga pay · PAY-1 compensated",
          "pay-debit compensated",
          "pay-credit refused · the account is closed");
    }
    search(browser, "PAY-2");
    assertThat(browser.text()).doesNotContain("PAY-1");
    finds(browser, "without-key", "No message", "@OutgoingMessage.Key");
  }

  @Test
  void aHandledLetterShowsItsHandler(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    search(browser, "TAX-1");
    try (EscrowClient client = fixture.client()) {
      client.send(Outgoing.to("taxes", "{}").key("TAX-1"));
      client.listen(
          Listening.to("taxes", "tax-ledger").attempts(1),
          _ -> {
            throw new IllegalStateException("no rate");
          });
      finds(browser, "unhandled", "tax-ledger dead-lettered");
      client.listen(Listening.to("%DLQ%tax-ledger", "tax-refunds"), _ -> {});
      finds(browser, "handled", "tax-ledger dead-lettered, and handled by tax-refunds");
    }
  }

  private static void serve(EscrowClient client, String step, String reply) {
    client.send(Outgoing.to(step, "creates the topic"));
    client.listen(
        Listening.to(step, step).tags("do", "undo"),
        command -> {
          String answer =
              "{'token':'%s',%s}".formatted(RestUser.field(command.text(), "token"), reply);
          client.send(Outgoing.to("EMQ_SAGA", answer.replace('\'', '"')));
        });
  }

  @Test
  void aNewerValueSupersedesAResentPayment(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    fixture
        .rest()
        .send(
            201,
            "POST",
            "/topics",
            "{'name':'recurring-rents','queues':1,'retention':{'compact':true}}");
    Listening scheduler = Listening.to("recurring-rents", "order-scheduler").attempts(1);
    search(browser, "rent-7");
    try (EscrowClient client = fixture.client()) {
      client.send(Outgoing.to("recurring-rents", "700").key("rent-7").orderedBy("rent-7"));
      client.listen(
          scheduler,
          _ -> {
            throw new IllegalStateException("no calendar");
          });
      finds(browser, "before-superseded", "order-scheduler dead-lettered");
    }
    fixture.rest().send(200, "PUT", "/groups/order-scheduler/paused", "{'paused':true}");
    fixture.rest().send(200, "POST", "/dead-letters/order-scheduler/resends", "{'all':{}}");
    try (EscrowClient client = fixture.client()) {
      client.send(Outgoing.to("recurring-rents", "750").key("rent-7").orderedBy("rent-7"));
      fixture.rest().send(200, "PUT", "/groups/order-scheduler/paused", "{'paused':false}");
      client.listen(scheduler, _ -> {});
      finds(browser, "superseded", "order-scheduler superseded", "order-scheduler consumed");
    }
  }

  /** Needs its own server, because only a full log leaves a new message to the archive. */
  @Test
  void anArchivedPaymentKeepsItsState(OperatorFixture fixture, @TempDir Path bucket)
      throws Exception {
    Browser browser = fixture.browser();
    try (ServerProcess server =
            ServerProcess.start(
                ServerProcess.newFolder("archived-payment"),
                "--escrowmq.archive.url=file:" + bucket,
                "--escrowmq.archive.max-wait=1s",
                "--escrowmq.storage.commitlog.segment-bytes=256KB",
                "--escrowmq.storage.commitlog.retention-interval-ms=500",
                "--escrowmq.storage.retention.max-bytes=2MB");
        EscrowClient client =
            EscrowClient.at(server.nameServer()).timeout(Duration.ofSeconds(30)).start()) {
      Transaction transfer =
          client.transactions("wire-senders", _ -> Outcome.UNKNOWN).begin("transfer");
      transfer.send(PAYMENT);
      transfer.commit();
      client.listen(Listening.to(TOPIC, "wire-ledger"), _ -> {});
      IntStream.range(0, 40).forEach(_ -> client.send(Outgoing.to("filler", new byte[100_000])));
      browser.at(server.http() + "/console/");
      search(browser, KEY);
      finds(browser, "archived", "Archived", "wire-ledger consumed");
      assertThat(server.get("/api/v1/lookup?key=transfer"))
          .contains("ARCHIVED", KEY, "\"notSearched\":[]");
      browser.click(By.cssSelector(".match a[href^='#/messages']"));
      browser.sees("\"amount\": 7.10");
    } finally {
      browser.at(fixture.server().http() + "/console/");
    }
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

  private static void send(EscrowClient client, OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    Transactions transactions = client.transactions("wire-senders", _ -> Outcome.UNKNOWN).ordered();
    Transaction first = transactions.begin("first-try");
    first.send(PAYMENT);
    finds(browser, "parked", "In a parked transaction", "held wire-senders");
    first.rollback();
    finds(browser, "rolled-back", "Rolled back");

    fixture.rest().send(200, "PUT", "/transactions/rules/groups/wire-senders", "{'first':'1h'}");
    Transaction earlier = transactions.begin("earlier-wire");
    earlier.send(Outgoing.to(TOPIC, "{}").orderedBy(ACCOUNT));
    Transaction second = transactions.begin("second-try");
    second.send(PAYMENT.orderedBy(ACCOUNT));
    finds(browser, "open", "In an open transaction");
    second.commit();
    finds(browser, "blocked", "blocked by an earlier transaction");
    browser.click("View the blocking transaction");
    browser.sees("earlier-wire");
    earlier.rollback();
    search(browser, "second-try");
    finds(browser, "by-transaction", KEY, "Stored");
    search(browser, KEY);
    finds(browser, "waiting", "Stored", "wire-reports not consumed yet");
  }

  /** Commits the offset after the payment, as a consumer does that starts at the end. */
  private static void passWithoutReading(EscrowClient client, OperatorFixture fixture)
      throws Exception {
    fixture.rest().send(201, "POST", "/groups", "{'name':'wire-ticker'}");
    String broker = RestUser.field(fixture.rest().get(200, "/lookup?key=second-try"), "broker");
    OutboundRequest commit =
        new OutboundRequest(ProtocolCodes.COMMIT_OFFSET)
            .with("consumerGroup", "wire-ticker")
            .with("topic", TOPIC)
            .with("queueId", 0)
            .with("commitOffset", 1);
    new Wire(client).ask(broker, commit, "committing an offset", Set.of()).get();
    finds(fixture.browser(), "passed", "wire-ticker passed: no evidence");
  }

  private static void search(Browser browser, String key) {
    browser.open("search?q=" + key);
    browser.sees("“" + key + "”");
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
            "{'topic':'wires','to':'%s','expected':100,'reason':'ticket 7'}".formatted(to));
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
