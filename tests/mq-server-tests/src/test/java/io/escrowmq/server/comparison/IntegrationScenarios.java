package io.escrowmq.server.comparison;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Operations on clients, devices, links, outboxes, streams, SQL jobs and the archive. */
record IntegrationScenarios(ComparedSite site, Random random, int size) {

  void clientsAndDevices() {
    site.rest("POST topics {'name':'watched','queues':1}");
    site.rest("POST groups {'name':'watchers'}");
    try (EscrowClient client =
        EscrowClient.at(site.anyServer().nameServer())
            .user("admin", "admin-secret")
            .timeout(ComparedSite.TIMEOUT)
            .start()) {
      client.listen(Listening.to("watched", "watchers").byQueue(), _ -> {});
      site.await("GET clients", it -> it.toString().contains("watchers")).without("clientId");
    }
    site.events("REST", "GET live", 1).select(it -> it.at("/0/points").isArray());
    site.rest("GET openapi.json").select(JsonNode::hashCode);
    site.http("GET openapi.json").select(JsonNode::hashCode);
    site.rest("GET devices");
    site.rest("GET devices/retained");
    site.rest("DELETE devices/retained?filter=plant/1");
    site.rest("GET devices/session?clientId=none").refused();
    site.rest("DELETE devices/session?clientId=none").refused();
  }

  void linksAndOutboxes() {
    site.rest("PUT links/plant {'up':['meters'],'secret':'plant-secret-0123456789'}");
    site.rest("GET links");
    site.rest("GET links/plant");
    site.rest("POST links/plant/resume {}").refused();
    site.rest("POST links/plant/skip {}").refused();
    site.rest("POST links/plant/topics/meters/replay").refused();
    site.rest("POST links/topics/meters/release").refused();
    site.rest("DELETE links/plant");
    var row = new OutboxReport.RejectedRow("A1", "payments", "pay-1", "", 1, "too large");
    OutboxLease lease = new OutboxLease("ledger", 1, "relay");
    for (BrokerServices broker : site.brokers()) {
      broker
          .outboxes()
          .claim(lease)
          .thenCompose(_ ->
              broker
                  .outboxes()
                  .report(lease, new OutboxReport("ledger", size, 0, 2, "", List.of(row), 0)))
          .toCompletableFuture()
          .join();
    }
    site.rest("PUT outboxes/ledger/owner {'user':'admin'}");
    site.rest("GET outboxes").only("source", "waitingRows");
    site.rest("GET outboxes/ledger/rejected").without("reportedAt");
    site.rest("POST outboxes/ledger/resend {'messageIds':['A1']}");
    site.rest("POST outboxes/ledger/resend {'messageIds':['B2']}").refused();
    site.rest("DELETE outboxes/ledger");
  }

  /** Needs neither a worker process nor an upload. */
  void absentJobsAndArchives() {
    site.rest("GET jobs");
    site.rest("GET streams");
    site.rest("GET archive").select(it -> it.path("archives").isEmpty());
    Stream.of(
            "GET jobs/none",
            "PUT jobs/none {}",
            "POST jobs/none/stop",
            "POST jobs/none/start",
            "DELETE jobs/none",
            "POST sql/try {}",
            "GET streams/none",
            "POST streams/none/resume {}",
            "POST streams/none/reset {}",
            "POST archive/topics/none/verify",
            "DELETE archive/topics/none/unknown-objects",
            "DELETE archive/topics/none")
        .forEach(it -> site.rest(it).refused());
    site.rest("GET archive/topics?search=none");
    site.rest("POST archive/take");
    site.as("nobody").rest("GET topics/none/columns").refused();
  }

  void jobsAndArchives() {
    site.rest("POST topics {'name':'sales','queues':1}");
    for (int i = 0; i < size; i++) {
      site.http(
          "POST messages?topic=sales&orderingKey=" + i + " {'n':" + random.nextInt(100) + "}");
    }
    site.rest("GET topics/sales/columns");
    site.rest("POST sql/try {'script':'SELECT n FROM sales'}").unordered();
    site.rest(
        "PUT jobs/copy {'script':'CREATE TABLE sales (n INT); INSERT INTO copies SELECT n FROM sales;'}");
    site.await("GET messages?topic=copies", it -> it.path("messages").size() == size)
        .only("text")
        .unordered();
    site.rest("GET streams").only("name");
    for (String request :
        List.of("GET jobs", "GET jobs/copy", "POST jobs/copy/stop", "POST jobs/copy/start")) {
      site.rest(request).only("script", "owner");
    }
    site.rest("DELETE jobs/copy");
    site.await("POST archive/topics/sales/verify", it -> it.path("objects").asInt() > 0)
        .only("damaged");
    site.rest("DELETE archive/topics/sales?expected=" + Long.MAX_VALUE);
  }
}
