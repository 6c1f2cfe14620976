package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.By;

/** A second operator makes a change while a page is open, and the page does not undo it. */
@ExtendWith(OperatorFixture.Resolver.class)
final class ConcurrentChangeIT {
  private static final By SUBMIT = By.cssSelector("dialog .buttons button:last-child");
  private static final String CONFLICT = "changed after you read";

  @Test
  void aFileDoesNotGiveARevokedPermissionBack(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    RestUser rest = fixture.rest();
    String entry =
        "{'subject':'sso/leaver','entries':[{'resource':'Topic:filed','actions':['Pub']}]}";
    rest.send(200, "POST", "/permissions/add", entry);
    browser.open("configuration");
    browser.click("Edit");
    browser.write(
        "yaml",
        "{groups: {filers: {}}, permissions: {sso/leaver: [{resource: 'Topic:filed', allow: Pub}]}}");
    browser.click("Compare");
    browser.click("Apply…");
    browser.sees("Apply 1 change?");
    rest.send(200, "POST", "/permissions/remove", entry);
    browser.click(SUBMIT);
    browser.sees(CONFLICT, "permissions/sso/leaver");
    browser.screenshot("conflict-configuration");
    assertThat(rest.get(200, "/configuration")).doesNotContain("sso/leaver", "filers");
    browser.click("Cancel");
    browser.sees("allow: [Pub]");
    browser.click("Reload");
  }

  @Test
  void aQuotaKeepsALimitThatWasAddedMeanwhile(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    RestUser rest = fixture.rest();
    String path = "/quotas/topics/rationed";
    rest.send(200, "PUT", path, "{'messagesIn':100}");
    browser.open("quotas");
    browser.click(By.xpath("//tr[contains(., 'rationed')]//button[contains(., 'Change')]"));
    rest.send(200, "PUT", path, "{'messagesIn':100,'bytesIn':5000}");
    browser.write("messages-in", "200");
    browser.click(SUBMIT);
    browser.sees(CONFLICT);
    browser.awaitValue("bytes-in", "5000B");
    browser.screenshot("conflict-quota");
    browser.click(SUBMIT);
    browser.sees("Quota saved");
    assertThat(rest.get(200, "/quotas")).contains("\"messagesIn\":200,\"bytesIn\":5000");
    rest.send(204, "DELETE", path, "");
  }

  @Test
  void theFormsOfTopicsAndGroupsSendOnlyTheEditedFields(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    RestUser rest = fixture.rest();
    rest.send(201, "POST", "/topics", "{'name':'resized','queues':2}");
    browser.open("topics/resized");
    browser.click("Change…");
    rest.send(200, "PUT", "/topics/resized", "{'queues':3}");
    browser.awaitValue("queues", "3");
    browser.tick("writable");
    browser.click(SUBMIT);
    browser.sees("resized updated");
    assertThat(rest.get(200, "/topics/resized"))
        .contains("\"writeQueues\":3", "\"writable\":false");

    rest.send(201, "POST", "/groups", "{'name':'retuned'}");
    browser.open("groups/retuned");
    browser.click("Edit settings…");
    browser.write("retry-delays", "7s");
    rest.send(200, "PUT", "/groups/retuned", "{'maxRetries':3}");
    browser.awaitValue("max-retries", "3");
    browser.click(SUBMIT);
    browser.sees("Maximum retries: 3", "Retry delays: 7s");
  }

  @Test
  void aGrowingLossIsConfirmedAgain(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    fixture.rest().send(201, "POST", "/topics", "{'name':'growing','queues':1}");
    browser.open("topics/growing");
    browser.click("Delete…");
    browser.sees("0 of them unread");
    try (EscrowClient client = fixture.client()) {
      client.send(Outgoing.to("growing", "first"));
      browser.click(SUBMIT);
      browser.sees("only 0 were expected", "1 of them unread");
      browser.screenshot("conflict-loss");
      client.send(Outgoing.to("growing", "second"));
    }
    browser.tick("any-loss");
    browser.click(SUBMIT);
    browser.sees("growing deleted");
  }

  @Test
  void aJobIsReplacedOnlyOnRequest(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    RestUser rest = fixture.rest();
    String script =
        "CREATE TABLE amounts (n INT); INSERT INTO larger SELECT n FROM amounts WHERE n > ";
    rest.send(201, "POST", "/topics", "{'name':'amounts','queues':1}");
    rest.send(201, "POST", "/topics", "{'name':'larger','queues':1}");
    rest.send(200, "PUT", "/jobs/large", "{'script':'" + script + "1'}");
    rest.send(200, "POST", "/jobs/large/stop", "");
    browser.open("sql/large");
    browser.click("Edit");
    browser.write("script", script + "2");
    browser.click("Save as job…");
    browser.sees("Replace job large");
    assertThat(browser.shows(By.cssSelector("dialog .buttons button:disabled"))).isTrue();
    browser.tick("replace");
    browser.screenshot("conflict-job");
    browser.click(SUBMIT);
    browser.sees("Job large saved", "n > 2");

    rest.send(412, "PUT", "/jobs/large", "{'script':'" + script + "3','contentVersion':'none'}");
    browser.open("sql");
    browser.write("script", script + "3");
    browser.click("Save as job…");
    browser.awaitValue("name", "");
    browser.click("Cancel");
    browser.open("sql/large");
    browser.click("Delete…");
    browser.click(SUBMIT);
    browser.sees("Job large deleted");
  }
}
