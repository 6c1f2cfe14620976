package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;

/** An operator keeps topics, groups, quotas and permissions in a file. */
@ExtendWith(OperatorFixture.Resolver.class)
final class ConfigurationTaskIT {

  @Test
  void aFileIsComparedAndApplied(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    fixture.rest().send(201, "POST", "/topics", "{'name':'coded','queues':1}");
    fixture
        .rest()
        .send(
            201, "POST", "/topics?broker=" + fixture.brokers().getLast(), "{'name':'coded%local'}");
    browser.open("configuration");
    browser.click("Compare");
    browser.sees("No changes.");

    browser.screenshot("configuration-view");
    browser.click("Edit");
    browser.write("yaml", "topics:\n  coded: {queus: 2}");
    browser.click("Compare");
    browser.sees("line 2", "Did you mean 'queues'?");

    browser.write(
        "yaml",
        """
        topics:
          coded: {queues: 2, retention: 1h}
        groups:
          coders: {max-retries: 3}
        quotas:
          Topic:coded: {bytes-in: 1MB}
        permissions:
          sso/coder: [{resource: 'Topic:coded', deny: Get}]
        """);
    browser.click("Compare");
    browser.sees("- queues: 1", "+ queues: 2", "groups/coders", "deny: [Get]");
    browser.screenshot("configuration");
    browser.click("Apply…");
    browser.sees("Apply 4 changes?", "can delete messages");
    browser.enter("reason", "release 7");
    browser.sees("No changes.");

    for (String broker : fixture.brokers()) {
      assertThat(fixture.rest().get(200, "/configuration?broker=" + broker))
          .contains("retention: 1h", "coders", "bytes-in: 1MB", "sso/coder")
          .doesNotContain(OperatorFixture.SECRET);
    }
    assertThat(fixture.rest().get(200, "/audit?subject=coded")).contains("release 7");
  }

  @Test
  void aPriorityTopicIsCreatedAndItsDeletionCountsHeldMessages(OperatorFixture fixture)
      throws Exception {
    Browser browser = fixture.browser();
    browser.open("topics");
    browser.click("New topic…");
    browser.write("name", "alarms");
    browser.press(Keys.TAB, Keys.TAB, "P");
    browser.screenshot("topic-create");
    browser.click(By.cssSelector("dialog button.primary"));
    browser.sees("Delete…");
    fixture.rest().send(201, "PUT", "/users/alarmer", "{'secret':'alarmer-secret'}");
    fixture
        .rest()
        .send(
            200,
            "PUT",
            "/users/alarmer/rights",
            "{'entries':[{'resource':'*','actions':['Pub']}]}");
    try (EscrowClient client = fixture.client("alarmer", "alarmer-secret")) {
      assertThat(client.send(Outgoing.to("alarms", "fire").priority(5)).queue()).isEqualTo(5);
      var transaction = client.transactions("alarmers", _ -> Outcome.UNKNOWN).begin("alarm-1");
      transaction.send(Outgoing.to("alarms", "smoke"));

      browser.click("Delete…");
      browser.sees("Open transactions hold 1 message");
      browser.screenshot("topic-delete");
      fixture.rest().send(409, "DELETE", "/topics/alarms", "");
      for (String broker : fixture.brokers()) {
        fixture.rest().get(200, "/topics/alarms?broker=" + broker);
      }
      transaction.rollback();
    }
  }
}
