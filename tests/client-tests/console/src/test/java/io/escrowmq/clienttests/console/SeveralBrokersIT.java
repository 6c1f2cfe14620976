package io.escrowmq.clienttests.console;

import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers that share a store report separately, and the console shows the selected broker. */
@Tag("campaign")
final class SeveralBrokersIT {

  private static final String FIRST = "escrowmq-0";
  private static final String SECOND = "escrowmq-1";

  @Test
  void aMessageIsSentToTheChosenBrokerAndFoundThere(@TempDir Path directory) {
    // Start the browser first, so that nothing else starts on a machine without one.
    try (Browser browser = Browser.start();
        ServerProcess server = start(directory)) {
      browser.at(server.http() + "/console/");
      server.request("POST", "/api/v1/topics", "{\"name\":\"orders\",\"queues\":1}");
      browser.open("topics/orders");
      browser.sees("0 messages");
      browser.choose("Broker", SECOND);
      browser.click("Send a message");
      browser.write("body", "for the second");
      browser.click("Send a message");
      browser.sees("Sent to orders", "for the second");
      browser.open("topics/orders");
      browser.sees("1 message");
      browser.choose("Broker", FIRST);
      browser.sees("0 messages");
    }
  }

  private static ServerProcess start(Path directory) {
    List<String> settings = new ArrayList<>(Database.settings("shared"));
    settings.add("--escrowmq.cluster.shards=2");
    settings.add("--escrowmq.cluster.server-name=alone");
    // With a shorter lease, a server that stalls on a busy machine loses its shards.
    settings.add("--escrowmq.cluster.lease=30s");
    ServerProcess server =
        ServerProcess.start(directory.resolve("data"), settings.toArray(String[]::new));
    await("both brokers to be served")
        .atMost(Duration.ofMinutes(2))
        .until(() ->
            server.get("/api/v1/cluster").split("\"served\":true", -1).length
                == List.of(FIRST, SECOND).size() + 1);
    return server;
  }
}
