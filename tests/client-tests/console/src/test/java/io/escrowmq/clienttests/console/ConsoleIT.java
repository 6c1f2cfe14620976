package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;

/** Tests an operator's typical tasks, with one browser and one server. */
@ParameterizedClass
@MethodSource("io.escrowmq.clienttests.console.Engine#ofThisRun")
final class ConsoleIT {

  /** The pages to open, each with a text that it must show. */
  private static final Map<String, String> PAGES =
      Map.ofEntries(
          Map.entry("overview", "Acknowledgement latency"),
          Map.entry("transactions?state=PARKED", "transfer-1"),
          Map.entry("sagas?key=trip-1", "trip-1"),
          Map.entry("streams", "receipts"),
          Map.entry("streams/receipts", "stopped in step"),
          Map.entry("sql", "Click a topic"),
          Map.entry("topics", "orders"),
          Map.entry("topics/orders", "order-1"),
          Map.entry("groups", "mailer"),
          Map.entry("groups/mailer", "Queues"),
          Map.entry("messages?topic=orders", "order-1"),
          Map.entry("messages/mails/0/0", "visible"),
          Map.entry("dead-letters/stock", "order-1"),
          Map.entry("delayed", "time"),
          Map.entry("cluster", "Connected clients"),
          Map.entry("access", TroubledServerFixture.ADMIN),
          Map.entry("quotas", "No quotas"),
          Map.entry("outboxes", "No outboxes"),
          Map.entry("links", "No linked sites"),
          Map.entry("recovery", "No recovery events"),
          Map.entry("archive", "No archive"),
          Map.entry("audit", "Export"));

  private static TroubledServerFixture evening;
  private static Browser browser;

  ConsoleIT(Engine engine) {
    assertThat(engine).isNotNull();
  }

  @BeforeParameterizedClassInvocation
  static void begin(Engine engine) throws Exception {
    // Start the browser first, so that nothing else starts on a machine without one.
    browser = Browser.start();
    evening = TroubledServerFixture.begin(engine.settings());
    browser.at(evening.console());
  }

  @AfterParameterizedClassInvocation
  static void end() throws Exception {
    // Either field is null if its start failed.
    if (browser != null) {
      browser.close();
    }
    if (evening != null) {
      evening.close();
    }
  }

  @BeforeEach
  void logIn() {
    browser.open("overview");
    browser.sees("EscrowMQ");
    if (browser.shows(By.name("secret"))) {
      logIn(TroubledServerFixture.ADMIN, TroubledServerFixture.SECRET);
    }
    browser.sees("Overview");
  }

  private static void logIn(String user, String secret) {
    browser.write("user", user);
    browser.enter("secret", secret);
    browser.sees("Overview", user);
  }

  @Test
  void findsAMessageByKeyAndShowsItAsText() {
    browser.press("/");
    browser.press("order-2", Keys.ENTER);
    browser.sees("Stored", "visible", "dead-lettered");
    assertThat(browser.shows(By.cssSelector(".match .time-line + .standings .standing"))).isTrue();
    browser.click("orders · order-2");
    browser.sees("order-2", "visible", "dead-lettered", "<b>gift</b>");
  }

  @Test
  @Tag("campaign")
  void aFilterWithoutMatchesSaysSoAndIsCleared() {
    for (String page :
        List.of(
            "topics",
            "groups",
            "access",
            "dead-letters",
            "dead-letters/stock",
            "cluster",
            "messages/orders?topic=orders&text=zzz")) {
      browser.open(page.contains("?") ? page : page + "?search=zzz");
      browser.sees("Nothing matches “zzz”");
    }
    browser.open("transactions?state=PARKED&key=zzz");
    browser.sees("Nothing matches “zzz”");
    browser.open("audit?user=zzz");
    browser.sees("Nothing matches “zzz”");
    browser.open("delayed?topic=zzz");
    browser.sees("Nothing matches “zzz”");
    browser.open("groups?search=zzz");
    browser.click("Clear the filter");
    browser.sees("mailer");
  }

  @Test
  @Tag("campaign")
  void sortsByAColumnAndShowsTimestampsWithAZone() {
    browser.open("messages?topic=mails");
    browser.sees("mail-1", "mail-3");

    browser.click("Key");
    await().until(() -> browser.text().matches("(?s).*mail-1.*mail-2.*mail-3.*"));
    browser.click("Key");
    await().until(() -> browser.text().matches("(?s).*mail-3.*mail-2.*mail-1.*"));
    assertThat(browser.text()).containsPattern("\\d{4}-\\d\\d-\\d\\d\\s[\\d:]{8} UTC");
  }

  @Test
  @Tag("campaign")
  void aFilterStaysOnThePageWhereItWasWritten() {
    browser.open("groups");
    browser.sees("mailer");
    browser.open("topics");
    browser.sees("orders");
    browser.write(By.cssSelector(".filters input"), "zzz");
    browser.back();
    browser.sees("mailer");
    assertThat(browser.page()).isEqualTo("groups");
  }

  @Test
  void aTopicShowsWhoReadsItAndWhatIsInIt() {
    browser.open("topics/orders");
    browser.sees("/s in, ", "stock", "order-1", "order-3");
    browser.enter("text", "ORDER-2");
    browser.sees("order-2");
    browser.seesNoMore("order-3");
    browser.click("order-2");
    browser.sees("visible", "<b>gift</b>");
  }

  @Test
  @Tag("campaign")
  void changesTheRetentionOfATopicAfterAPreview() {
    browser.open("topics/orders");
    browser.sees("retention: 3d (default)");
    browser.click("Retention…");
    browser.write("maxAge", "90m");
    browser.sees("Use whole hours or days");
    browser.write("maxAge", "2d");
    browser.tick("compact");
    browser.sees("examined messages", "Oldest remaining message", "--retention=2d --compact");
    browser.tick("compact");
    browser.seesNoMore("examined messages");
    browser.sees("0 messages are deleted");
    browser.click("Change");
    browser.sees("retention: 2d");
  }

  @Test
  @Tag("campaign")
  void answersForAStepOfASagaAndTurnsItBack() {
    browser.open("sagas");
    browser.click("trip-1");
    browser.click(By.cssSelector(".steps summary"));
    browser.sees("in progress", "<b>Oslo</b>", "command sent");
    browser.click("Mark book-flight done…");
    browser.write("answer", "{\"seat\":\"7A\"}");
    browser.write("reason", "ticket 8");
    browser.sees("saga answer --step=book-flight --outcome=done");
    browser.click("Mark book-flight done");
    browser.sees("7A", "flight done by admin: ticket 8");
    browser.click("Compensate…");
    browser.write("reason", "ticket 9");
    browser.click("Compensate");
    browser.sees("compensating", "compensation sent", "Mark book-hotel compensated");
  }

  @Test
  @Tag("campaign")
  void skipsTheEventOfAParkedTaskAndResetsItsApplication() {
    evening.parkStream("tips");
    browser.open("streams");
    browser.click("tips");
    browser.sees("stopped in step tips-in", "NumberFormatException", "<b>gift</b>", "to tips-out");
    browser.click("Skip…");
    browser.sees("streams resume --task=tips-in@", "--skip tips");
    browser.click("Skip");
    browser.sees("1 task is resumed", "no instance");
    browser.click("Reset…");
    browser.sees("0 rows of state are deleted");
    browser.click("Reset");
    browser.sees("tips is reset");
  }

  @Test
  @Tag("campaign")
  void showsWhatWaitsForADeviceAndEndsItsSession() {
    evening.deviceLeaves("hall/<b>7</b>");
    browser.open("devices?connected=false");
    browser.click("hall/<b>7</b>");
    browser.sees("valves/7/#", "Lag: 1");
    browser.click("End session…");
    browser.sees("device end --of=admin 'hall/<b>7</b>'");
    browser.click("End session");
    browser.sees(" ended", "No device sessions");
  }

  @Test
  @Tag("campaign")
  void addsChangesAndDeletesAQuota() {
    browser.open("quotas");
    browser.click("Add a quota…");
    browser.write("name", TroubledServerFixture.ADMIN);
    browser.write("connections", "500");
    browser.sees("quota set --user=admin --connections=500");
    browser.click("Save");
    browser.sees("Quota saved: User admin", "500", "Current use");
    browser.click("Change…");
    browser.write("bytes-in", "unlimited");
    browser.click("Save");
    browser.seesNoMore("Change the quota");
    browser.sees("unlimited", "500");
    browser.click("Delete…");
    browser.click(By.cssSelector("dialog button.danger"));
    browser.sees("No quotas");
  }

  @Test
  @Tag("campaign")
  void triesAQueryAndMarksTheErrorInAnother() {
    browser.open("sql");
    browser.write("script", "SELECT nothing FROM orders");
    browser.click("Try");
    // The first request starts the planner.
    await().atMost(Duration.ofMinutes(3)).until(() -> browser.shows(By.className("problem")));
    browser.sees("line 1, column 8");
    browser.press("note"); // replaces the marked word
    browser.click("Try");
    browser.sees("<b>gift</b>", "Rows read");
  }

  @Test
  @Tag("campaign")
  void followsAScriptAndSavesItAsAJob() {
    browser.open("sql");
    browser.write("script", "INSERT INTO notes SELECT note FROM orders;");
    browser.click("orders");
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> browser.shows(By.cssSelector(".sql-topics button:enabled")));
    browser.click("Follow");
    browser.sees("<b>gift</b>", "Running…");
    browser.click("Stop");
    browser.click("Save as job…");
    browser.write("name", "copy");
    browser.sees("Version 1; messages to read", "sql apply copy");
    browser.click("Apply");
    browser.sees("running", "CREATE TABLE orders");
    browser.click("Stop…");
    browser.click(By.cssSelector("dialog button.primary"));
    browser.sees("Start…");
    browser.click("Delete…");
    browser.click(By.cssSelector("dialog button.danger"));
    browser.sees("Job copy deleted");
  }

  @Test
  void sendsADeadLetterAgain() throws Exception {
    browser.open("dead-letters/stock");
    browser.sees("Retries exhausted", "order-1", "order-3");
    browser.click(By.cssSelector("input[aria-label='Select order-1']"));
    browser.click("Resend…");
    browser.sees("1 message will be resent", "Only to stock");
    browser.write("reason", "ticket 5");
    browser.click("Resend");
    browser.sees("1 message resent");
    assertThat(evening.stocked().poll(60, TimeUnit.SECONDS)).isEqualTo("order-1");
  }

  @Test
  void resetsAnOffsetAfterItSaidWhatThatMeans() {
    browser.open("groups/mailer");
    browser.sees("Lag: 0", "No consumers");
    browser.click("Reset offset");
    browser.sees(TroubledServerFixture.LETTERS + " messages will be redelivered, and 0 skipped");
    browser.write("reason", "ticket 6");
    browser.click(By.cssSelector("dialog button.danger"));
    browser.sees("Lag: " + TroubledServerFixture.LETTERS);
  }

  @Test
  void settlesAParkedTransactionAndShowsItsRecord() {
    browser.open("transactions?state=PARKED");
    browser.click(By.cssSelector("a.row"));
    browser.sees("parked", "check-backs exhausted", "transfer-1");
    browser.click("Commit…");
    browser.write("reason", "ticket 7: it is booked");
    browser.click(By.cssSelector("dialog button.primary"));
    browser.sees(
        "committed", "by an operator, " + TroubledServerFixture.ADMIN, "ticket 7: it is booked");
  }

  @Test
  @Tag("campaign")
  void findsAndDecidesTheTransactionThatBlocksACommit() {
    evening.blockCommits();
    browser.open("transactions?state=COMMITTED&key=booking-3");
    browser.click(By.cssSelector("a.row"));
    browser.sees("The messages are not visible yet", "booking-1");
    browser.open("transactions?state=BLOCKING");
    browser.sees("Until these transactions are decided");
    browser.click(By.cssSelector("a.row"));
    browser.sees("booking-1", "2 committed transactions wait for this decision");
    browser.click("Commit…");
    browser.write("reason", "ticket 8: it is booked");
    browser.click(By.cssSelector("dialog button.primary"));
    browser.sees("by an operator");
    browser.open("overview");
    browser.open("transactions?state=BLOCKING");
    browser.sees("No transaction blocks another");
  }

  @Test
  void addsAUserWhoMayOnlyLook() {
    browser.open("access");
    browser.click("Add a user");
    browser.write("name", "ann");
    browser.write("secret", "ann-secret-1");
    browser.tick("LOOK");
    browser.click(By.cssSelector("dialog button.primary"));
    browser.sees("User ann created");
    browser.open("audit");
    browser.sees("user.create", "ann");
    browser.tick("log-out");
    logIn("ann", "ann-secret-1");
    browser.open("groups/mailer");
    browser.sees("mailer", "Queues");
    assertThat(browser.text()).doesNotContain("Reset offset");
    browser.tick("log-out");
    browser.sees("Log in");
  }

  /** Also checks a phone's width, and yesterday's timestamps, which are longer. */
  @Test
  @Tag("campaign")
  void everythingCanBeRead() {
    browser.onAPhone(
        Duration.ofDays(1),
        () ->
            PAGES.forEach((page, text) -> {
              browser.open(page);
              browser.sees(text);
              assertThat(browser.unreadable()).as(page).isEmpty();
            }));
  }

  @Test
  @Tag("campaign")
  void speaksChineseAndTurnsDark() {
    String light = browser.style("background-color");
    browser.tick("theme");
    assertThat(browser.style("background-color")).isNotEqualTo(light);
    browser.tick("language");
    browser.sees("概览", "事务");
    browser.tick("theme");
    browser.tick("language");
    browser.sees("Overview");
    assertThat(browser.style("background-color")).isEqualTo(light);
  }
}
