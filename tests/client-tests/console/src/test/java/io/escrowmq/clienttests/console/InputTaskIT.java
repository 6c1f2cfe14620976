package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;

/** The console accepts an operator's input or names the cause, and loses no input and no click. */
@ExtendWith(OperatorFixture.Resolver.class)
final class InputTaskIT {

  private static final By CONFIRM = By.cssSelector("dialog button.primary, dialog button.danger");
  private static final String FAILED = "The console has failed here";

  @Test
  void aFailingPageOrDialogLeavesTheOthersWorking(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    RestUser rest = fixture.rest();
    rest.send(201, "POST", "/topics", "{'name':'fragile','queues':1}");
    rest.send(201, "POST", "/groups", "{'name':'fragile-readers'}");
    rest.send(
        200,
        "POST",
        "/groups/fragile-readers/offset-resets",
        "{'topic':'fragile','to':'EARLIEST'}");
    browser.open("groups/fragile-readers");
    browser.click("Reset offset");
    browser.write("to", "T");
    browser.setValue("at", "123456-01-01T00:00");
    browser.sees("Enter a time in the years");
    browser.screenshot("input-time");
    browser.click("Cancel");

    browser.mockResponses("offset-resets", "{\"queues\":[null]}");
    browser.click("Reset offset");
    browser.sees(FAILED);
    browser.screenshot("input-failed");
    browser.click("Retry");
    browser.seesNoMore(FAILED);
    browser.sees("Reset offset");

    browser.mockResponses("v1/delayed", "{\"messages\":[{}]}");
    browser.click("Delayed");
    browser.sees(FAILED);
    browser.click("Topics");
    browser.sees("fragile", "New topic…");
    assertThat(browser.text()).doesNotContain(FAILED);
  }

  @Test
  void aNewUserHasNoRoleAndNoShortSecret(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    RestUser rest = fixture.rest();
    browser.open("access/admin");
    browser.sees("settings define this administrator");
    assertThat(browser.text()).doesNotContain("Change…", "Delete…");
    browser.screenshot("input-built-in");

    browser.click("Add a user…");
    browser.write("name", "team/bob");
    browser.enter("secret", "1");
    browser.sees("A name cannot contain /");
    browser.enter("name", "publisher");
    browser.sees("The secret of publisher is too short");
    browser.screenshot("input-user");
    browser.enter("secret", "publisher-secret");
    browser.sees("User publisher created");
    assertThat(rest.get(200, "/users/publisher")).contains("\"roles\":[]");

    browser.click("Add a permission…");
    browser.enter("resource", "*");
    browser.sees("Remove…");
    browser.open("audit");
    browser.enter("action", "User");
    browser.sees("user.create", "publisher");

    rest.send(400, "PUT", "/users/publisher", "{'secret':'1234567'}");
    rest.send(400, "PUT", "/links/short-site", "{'up':['sales'],'secret':'1234567'}");
    rest.send(200, "PUT", "/users/publisher", "{'secret':'1234567','imported':true}");
    rest.send(200, "PUT", "/users/publisher", "{'secret':'1234567','enabled':false}");
  }

  @Test
  void aQuotaTakesASize(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    fixture.rest().send(201, "POST", "/users/uploader", "{'secret':'uploader-secret'}");
    browser.open("quotas");
    browser.click("Add a quota…");
    browser.write("name", "uploader");
    browser.write("messages-in", "0");
    browser.write("bytes-in", "10 MB");
    browser.sees("Enter a whole number above 0");
    browser.screenshot("input-quota");
    browser.enter("messages-in", "5");
    browser.sees("Quota saved", "10MB");
    assertThat(fixture.rest().get(200, "/quotas")).contains("\"bytesIn\":10485760");
  }

  @Test
  void draftsSurviveAVisitButNotALogout(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    fixture
        .rest()
        .send(201, "POST", "/users/onlooker", "{'secret':'onlooker-secret','roles':['LOOK']}");
    browser.open("configuration");
    browser.click("Edit");
    browser.write("yaml", "# my edits");
    browser.open("sql");
    browser.write("script", "SELECT iban FROM payroll");
    browser.sees("Save as job");
    browser.open("configuration");
    browser.sees("Your edits are not applied yet");
    assertThat(browser.value("yaml")).isEqualTo("# my edits");
    browser.screenshot("input-draft");

    browser.tick("log-out");
    browser.write("user", "onlooker");
    browser.enter("secret", "onlooker-secret");
    browser.sees("Log out");
    assertThat(browser.page()).doesNotEndWith("configuration");
    browser.open("sql");
    browser.sees("Try reads");
    assertThat(browser.value("script")).isEmpty();
    assertThat(browser.text()).doesNotContain("Save as job");
    browser.screenshot("input-look");
    browser.open("configuration");
    browser.sees("Compare");
    assertThat(browser.text()).doesNotContain("my edits", "Your edits");
  }

  @Test
  void aClickAppliesTheTypedFilterAndOpensItsDialog(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    RestUser rest = fixture.rest();
    rest.send(201, "POST", "/topics", "{'name':'parcels','queues':1}");
    rest.send(201, "POST", "/messages", "{'topic':'parcels','keys':['to-Oslo'],'body':'1'}");
    rest.send(201, "POST", "/messages", "{'topic':'parcels','keys':['to-Rome'],'body':'2'}");
    try (EscrowClient client = fixture.client()) {
      client.listen(
          Listening.to("parcels", "couriers").attempts(1),
          _ -> {
            throw new IllegalStateException("no van");
          });
      browser.open("dead-letters/couriers");
      browser.sees("to-Oslo", "to-Rome");
    }

    browser.write(By.cssSelector(".filters [name=search]"), "Oslo");
    browser.click("Resend…");

    browser.sees("1 message will be resent");
    browser.screenshot("input-filter");
    browser.click(CONFIRM);
    browser.sees("resent");
    browser.open("dead-letters");
    browser.click(By.xpath("//tr[td[2] = '1' and td[3] = '2']//a[. = 'couriers']"));
    browser.sees("to-Oslo", "to-Rome", "no van");
    browser.screenshot("letters-reasons");
    try (EscrowClient client = fixture.client()) {
      CompletableFuture<String> delivered = new CompletableFuture<>();
      client.listen(Listening.to("parcels", "couriers"), it -> delivered.complete(it.text()));
      assertThat(delivered.get(1, TimeUnit.MINUTES)).isEqualTo("1");
    }
    aRepeatedSearchShowsAPurge(browser, rest);
  }

  private static void aRepeatedSearchShowsAPurge(Browser browser, RestUser rest) throws Exception {
    By search = By.cssSelector("[role=search] input");
    browser.write(search, "to-Oslo" + Keys.ENTER);
    browser.sees("to this group by admin");
    String purges = "/dead-letters/couriers/purges";
    rest.send(409, "POST", purges, "{'all':{}}");
    rest.send(200, "POST", purges, "{'all':{},'expected':2,'reason':'ticket 12'}");
    browser.write(search, "to-Oslo" + Keys.ENTER);
    browser.sees("no van", "to this group by admin", "dead letter purged", "ticket 12");
    browser.screenshot("search-purged");
  }

  @Test
  void aDelayedMessageIsDeliveredNow(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    RestUser rest = fixture.rest();
    rest.send(201, "POST", "/topics", "{'name':'salaries','queues':1}");
    rest.send(
        201,
        "POST",
        "/messages",
        "{'topic':'salaries','keys':['march'],'body':'3000 EUR','deliverAt':'%s 08:30:00+00'}"
            .formatted(LocalDate.now(ZoneOffset.UTC).plusDays(2)));
    String id = RestUser.field(rest.get(200, "/delayed?topic=salaries"), "id");
    rest.send(201, "POST", "/users/intern", "{'secret':'intern-secret','roles':['OPERATE']}");
    rest.send(
        200,
        "POST",
        "/permissions/add",
        "{'subject':'intern','entries':[{'decision':'DENY','resource':'Topic:salaries','actions':['Pub']}]}");
    RestUser.basic(fixture.server().http(), "intern", "intern-secret")
        .send(403, "POST", "/delayed/" + id + "/deliver", "");

    browser.open("delayed/" + id);
    browser.click("Deliver now…");
    browser.sees("visible in salaries at once", "delayed deliver");
    browser.write("reason", "bank holiday");
    browser.screenshot("delayed-deliver");
    browser.click(CONFIRM);
    browser.sees("Message delivered");

    assertThat(rest.get(200, "/messages?topic=salaries")).containsOnlyOnce("3000 EUR");
    assertThat(rest.get(200, "/audit?action=message.deliver")).contains("bank holiday", "admin");
  }

  @Test
  @Tag("campaign") // The server waits ten seconds for a service.
  void aSagaNamesItsUnservedStep(OperatorFixture fixture) {
    String start = "{'saga':'trip','key':'TRIP-9','steps':[{'name':'flihgt','command':1}]}";
    try (EscrowClient client = fixture.client()) {
      client.send(Outgoing.to("EMQ_SAGA", start.replace('\'', '"')));
    }
    Browser browser = fixture.browser();
    browser.open("sagas?key=TRIP-9");
    browser.click(By.cssSelector("a.row"));
    browser.sees("The saga waits for flihgt");
    browser.screenshot("saga-unserved");
  }
}
