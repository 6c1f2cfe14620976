package io.escrowmq.clienttests.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Lease;
import io.escrowmq.light.internal.outbox.OutboxBrokers.RejectedRow;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Report;
import io.escrowmq.light.internal.outbox.RemoteOutboxBrokers;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;

/** An administrator decides who may read payments. */
@ExtendWith(OperatorFixture.Resolver.class)
final class AccessTaskIT {
  private static final By CONFIRM = By.cssSelector("dialog button.primary, dialog button.danger");

  private static RestUser createUser(OperatorFixture fixture, String name, String roles)
      throws Exception {
    fixture
        .rest()
        .send(201, "POST", "/users/" + name, "{'secret':'a-long-secret','roles':[" + roles + "]}");
    return RestUser.basic(fixture.server().http(), name, "a-long-secret");
  }

  private static String entry(String subject, String decision, String resource, String action) {
    return "{'subject':'%s','entries':[{'decision':'%s','resource':'%s','actions':['%s']}]}"
        .formatted(subject, decision, resource, action);
  }

  @Test
  void addingNeverReplaces(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    RestUser admin = fixture.rest();
    RestUser support = createUser(fixture, "support", "'OPERATE'");
    admin.send(201, "POST", "/topics", "{'name':'payroll','queues':1}");
    String version =
        RestUser.field(
            admin.send(
                200, "POST", "/permissions/add", entry("support", "DENY", "Topic:payroll", "Get")),
            "version");
    admin.send(
        201,
        "POST",
        "/messages?broker=" + fixture.brokers().getLast(),
        "{'topic':'payroll','body':'salary'}");
    String payroll = "/messages?topic=payroll&broker=" + fixture.brokers().getLast();

    browser.open("access/support");
    browser.click("Add a permission…");
    browser.write("resource", "Topic:payroll");
    browser.press(Keys.TAB);
    browser.press("deny");
    browser.sees("acl deny");
    browser.click(CONFIRM);
    browser.sees("Get, Pub");
    browser.screenshot("access-user");
    support.get(403, payroll);

    admin.send(
        412,
        "PUT",
        "/permissions",
        "{'subject':'support','entries':[],'version':'" + version + "'}");
    admin.send(412, "PUT", "/users/support", "{'roles':[],'version':'outdated'}");
    admin.send(404, "PUT", "/users/nobody", "{'secret':'another-secret','version':'*'}");
    admin.send(400, "POST", "/permissions/add", entry("support", "DENY", "Topic:payroll.*", "All"));

    browser.click("Remove…");
    browser.click(CONFIRM);
    browser.sees("No permissions");
    browser.click("Add a user…");
    browser.write("name", "support");
    browser.enter("secret", "another-secret");
    browser.sees("User support already exists");
    support.get(200, payroll);
  }

  @Test
  void aDirectoryGroupIsLimitedToTopics(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    browser.open("access");
    browser.click("Limit to topics…");
    browser.write("name", "CN=Support, DC=bank");
    browser.write("topics", "orders*, refunds");
    browser.screenshot("access-limit");
    browser.click(CONFIRM);
    browser.sees("sso-group/cn=support,dc=bank", "Roles come from the directory", "Topic:refunds");
    browser.screenshot("access-directory");
    for (String broker : fixture.brokers()) {
      assertThat(fixture.rest().get(200, "/permissions?directory=true&broker=" + broker))
          .contains("Topic:*", "Topic:orders*");
    }
  }

  @Test
  void fieldsAreMaskedAndReadsAreAudited(OperatorFixture fixture) throws Exception {
    RestUser admin = fixture.rest();
    RestUser night = createUser(fixture, "night-shift", "'MAINTAIN'");
    String broker = "?broker=" + fixture.brokers().getFirst();
    night.send(201, "POST", "/topics", "{'name':'cards','queues':1}");
    for (String body :
        List.of(
            "{\\'holder\\':{\\'iban\\':\\'DE89-3704\\',\\'name\\':\\'Meier\\'}}",
            "DE89-3704;Meier")) {
      night.send(201, "POST", "/messages" + broker, "{'topic':'cards','body':'" + body + "'}");
    }

    Browser browser = fixture.browser();

    browser.open("messages?topic=cards");
    browser.sees("***", "withheld");
    browser.open("messages/cards/0/0?topic=cards");
    browser.sees("Meier", "***", "configured fields are masked");
    browser.screenshot("access-masked");
    assertThat(browser.text()).doesNotContain("DE89-");

    String search = "/messages" + broker + "&topic=cards&search=";
    assertThat(admin.get(200, search + "Meier")).contains("***");
    assertThat(admin.get(200, search + "DE89-")).contains("\"messages\":[]");
    assertThat(night.get(200, search + "Meier")).contains("\"messages\":[]");
    String sample = "{'topic':'cards','last':9}";
    night.send(403, "POST", "/sql/sample" + broker, sample);
    admin.send(201, "POST", "/groups", "{'name':'card-readers'}");
    String masked =
        Base64.getEncoder()
            .encodeToString("{\"holder\":{\"iban\":\"***\",\"name\":\"Meier\"}}".getBytes(UTF_8));
    assertThat(admin.send(200, "POST", "/sql/sample" + broker, sample)).contains(masked);
    String receive = "/groups/card-readers/receive" + broker;
    assertThat(admin.send(403, "POST", receive, "{'topic':'cards'}")).contains("would lose data");
    RestUser application = createUser(fixture, "card-reader", "");
    for (String resource : List.of("Topic:cards", "Group:card-readers")) {
      admin.send(200, "POST", "/permissions/add", entry("card-reader", "ALLOW", resource, "Sub"));
    }
    assertThat(application.send(200, "POST", receive, "{'topic':'cards'}"))
        .contains(
            "\"offset\":0", Base64.getEncoder().encodeToString("DE89-3704;Meier".getBytes(UTF_8)))
        .doesNotContain("EMQ_MASKED");

    RestUser.basic(fixture.server().http(), "night-shift", "wrong").get(401, "/session");
    assertThat(admin.get(200, "/audit" + broker + "&action=message.read&subject=cards"))
        .contains("admin")
        .doesNotContain("night-shift");
    assertThat(admin.get(200, "/audit" + broker + "&action=login."))
        .contains("login.session", "login.request", "login.failure", "night-shift");
    aReasonUnmasks(fixture);
  }

  private static void aReasonUnmasks(OperatorFixture fixture) throws Exception {
    RestUser auditor = createUser(fixture, "card-auditor", "'UNMASK'");
    String cards = "/messages?topic=cards";
    fixture.rest().get(403, cards + "&unmask=ticket-1");
    auditor.get(400, cards + "&unmask=false");
    assertThat(auditor.get(200, cards + "&search=DE89-&unmask=ticket-1")).contains("DE89-3704");

    Browser browser = fixture.browser();
    fixture.logIn("card-auditor", "a-long-secret");
    browser.open("messages?topic=cards");
    browser.sees("***");
    browser.click("Show masked fields…");
    browser.enter("reason", "ticket-2");
    browser.sees("DE89-3704", "Masked fields are visible");
    browser.screenshot("access-unmasked");
    browser.click("Mask again");
    browser.seesNoMore("DE89-3704");
    assertThat(fixture.rest().get(200, "/audit?action=message.unmask"))
        .contains("card-auditor", "ticket-1", "ticket-2");
  }

  @Test
  void anOperatorResendsOnlyTheOutboxRowsOfAllowedTopics(OperatorFixture fixture) throws Exception {
    RestUser clerk = createUser(fixture, "outbox-clerk", "'OPERATE'");
    fixture
        .rest()
        .send(
            200, "POST", "/permissions/add", entry("outbox-clerk", "DENY", "Topic:bonuses", "All"));
    Lease lease = new Lease("ledger-outbox", 1, "host-1");
    List<RejectedRow> rows =
        List.of(
            new RejectedRow("A1", "refunds", "pay-4711", "", 1, "the body is <b>too large"),
            new RejectedRow("B2", "bonuses", "bonus-7", "", 1, "no such topic"));
    Report report = new Report("ledger", 0, 0, 2, "", rows, 0);
    String broker = fixture.brokers().getLast();
    fixture.logIn("outbox-clerk", "a-long-secret");
    try (EscrowClient client = fixture.client()) {
      RemoteOutboxBrokers relay = new RemoteOutboxBrokers(client);
      relay.claim(broker, lease).get();
      relay.report(broker, lease, report).get();
      clerk.send(403, "POST", "/outboxes/ledger-outbox/resend", "{'all':true}");
      clerk.send(403, "POST", "/outboxes/ledger-outbox/resend", "{'messageIds':['B2']}");

      Browser browser = fixture.browser();
      browser.open("outboxes?open=ledger-outbox");
      browser.sees("pay-4711", "<b>too large");
      browser.screenshot("outbox-rejected");
      assertThat(browser.text()).doesNotContain("bonus-7");
      browser.click("Resend…");
      browser.enter("reason", "limit raised");
      browser.sees("Rows that the relay resends: 1");
      assertThat(relay.report(broker, lease, report).get().resend().orElseThrow().messageIds())
          .containsExactly("A1");
      browser.open("search?q=bonus-7");
      browser.sees("No message in the places that were searched", "denies it");
    } finally {
      fixture.rest().send(204, "DELETE", "/outboxes/ledger-outbox", "");
    }
  }

  @Test
  void aDeniedTopicCannotBeDroppedFromTheArchive(OperatorFixture fixture) throws Exception {
    RestUser keeper = createUser(fixture, "keeper", "'ADMIN'");
    fixture
        .rest()
        .send(200, "POST", "/permissions/add", entry("keeper", "DENY", "Topic:wages", "All"));
    assertThat(keeper.send(403, "DELETE", "/archive/topics/wages", "")).contains("denies");
  }

  @Test
  void theListOfClientsNamesTheirUsers(OperatorFixture fixture) throws Exception {
    fixture.rest().send(201, "POST", "/topics", "{'name':'heartbeats','queues':1}");
    try (EscrowClient client = fixture.client()) {
      client.listen(Listening.to("heartbeats", "watchers").byQueue(), _ -> {});
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(fixture.rest().get(200, "/clients?broker=" + fixture.brokers().getFirst()))
                  .contains("\"user\":\"admin\""));
    }
  }
}
