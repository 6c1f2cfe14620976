package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.By;

/** The console shows all brokers of a cluster, and a broker is only a filter. */
@Tag("campaign")
final class SeveralBrokersIT {

  private static final String FIRST = "escrowmq-0";
  private static final String SECOND = "escrowmq-1";

  @AutoClose private static Browser browser;
  @AutoClose private static ServerProcess server;

  @BeforeAll
  static void startAll() {
    // Start the browser first, so that nothing else starts on a machine without one.
    browser = Browser.start();
    server = start(ServerProcess.newFolder("brokers"));
    browser.at(server.http() + "/console/");
  }

  @BeforeEach
  void clearFilter() {
    browser.leave();
    browser.open("overview");
    browser.choose("Broker", "");
  }

  @Test
  void theOverviewReportsAParkedTransactionOfAnyBroker() {
    String on = "?broker=" + SECOND;
    rest("POST", "topics", "{'name':'payments','queues':1}");
    rest(
        "PUT",
        "transactions/rules/groups/shop",
        "{'first':'1s','interval':'1s','limit':1,'maxAge':'3s','operator':'ann@desk'}");
    String id =
        RestUser.field(rest("POST", "transactions" + on, "{'group':'shop','key':'PAY-1'}"), "id");
    rest(
        "POST",
        "transactions/" + id + "/messages" + on,
        "{'group':'shop','sequence':0,'topic':'payments','body':'100 EUR'}");

    browser.sees("urgent", "parked");
    browser.screenshot("cluster-overview");
    browser.choose("Broker", FIRST);
    browser.seesNoMore("parked");
  }

  @Test
  void theFilterChoosesTheBrokerAndSurvivesAReload() {
    rest("POST", "topics", "{'name':'orders','queues':1}");
    browser.open("topics/orders");
    browser.sees("0 messages");
    browser.choose("Broker", SECOND);
    browser.click("Send a message");
    browser.write("body", "for the second");
    browser.click("Send a message");
    browser.sees("Sent to orders", "for the second");

    browser.choose("Broker", FIRST);
    browser.leave();
    browser.open("topics/orders");
    browser.sees("Filtered to " + FIRST, "0 messages");
    browser.screenshot("cluster-filter");
    browser.click("Show all brokers");
    browser.sees("1 message", SECOND + "/0");
    browser.screenshot("cluster-topic");
  }

  @Test
  void aDifferenceBetweenBrokersIsShownAndResolved() {
    rest("POST", "groups", "{'name':'billing'}");
    rest("PUT", "groups/billing?broker=" + SECOND, "{'maxRetries':3}");
    browser.open("cluster");
    browser.sees("Differing settings", "billing");
    browser.screenshot("cluster-differences");
    browser.click("Use everywhere…");
    browser.sees("cluster resolve");
    browser.screenshot("cluster-resolve");
    browser.click("Use everywhere");
    browser.sees("All brokers have the same configuration");
  }

  @Test
  void aResizeIsPreviewedAndAnOrderedGroupShowsItsWait() {
    rest("POST", "topics", "{'name':'postings','queues':1}");
    try (EscrowClient client = EscrowClient.at(server.nameServer()).start()) {
      client.send(Outgoing.to("postings", "before").orderedBy("c"));
      client.listen(
          Listening.to("postings", "ledger").ordered().retryAfter(Duration.ofMinutes(10)),
          _ -> {
            throw new IllegalStateException("the ledger is closed");
          });
      browser.open("topics/postings");
      browser.click("Change…");
      browser.write("queues", "3");
      browser.sees("Ordering keys move");
      browser.screenshot("cluster-resize");
      browser.click(By.cssSelector("dialog button.primary"));
      browser.sees(SECOND + "/2");
      client.send(Outgoing.to("postings", "after").orderedBy("c"));
      browser.open("groups/ledger");
      browser.sees("Topic postings was resized", "finish 1 older message");
      browser.screenshot("cluster-resize-wait");
    }
  }

  private static String rest(String method, String path, String json) {
    String response = server.request(method, "/api/v1/" + path, json.replace('\'', '"'));
    assertThat(response).startsWith("{").doesNotContain("\"detail\"");
    return response;
  }

  private static ServerProcess start(Path directory) {
    List<String> settings = new ArrayList<>(Database.settings("shared"));
    settings.add("--escrowmq.cluster.shards=2");
    settings.add("--escrowmq.cluster.server-name=alone");
    // With a shorter lease, a server that stalls on a busy machine loses its shards.
    settings.add("--escrowmq.cluster.lease=30s");
    ServerProcess started =
        ServerProcess.start(directory.resolve("data"), settings.toArray(String[]::new));
    await("both brokers to be served")
        .atMost(Duration.ofMinutes(2))
        .until(() ->
            started.get("/api/v1/cluster").split("\"served\":true", -1).length
                == List.of(FIRST, SECOND).size() + 1);
    return started;
  }
}
