package io.escrowmq.server.comparison;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.recovery.QuarantinedMessage;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.UnresolvedMessage;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** The restore of a sender's database, which every broker reports. */
record RecoveryScenarios(ComparedSite site, int size) {

  private static final String ID = RecoveryId.of(RecoveryKind.SENDER_REWOUND, "bank", "1").text();
  private static final String EVENT = "recovery-events/" + ID;

  private void report() {
    List<BrokerServices> brokers = site.brokers();
    for (int i = 0; i < size; i++) {
      RecoveryLog log = ((MessageBroker) brokers.get(i % brokers.size())).recovery();
      RecoveryId id = log.open(RecoveryKind.SENDER_REWOUND, "bank", "1", 1_000, 2_000);
      log.write(
          log.unresolved(
              id,
              List.of(
                  new UnresolvedMessage(
                      "m" + i,
                      i == 0 ? "salaries" : "credits",
                      "=1," + i,
                      0,
                      i,
                      1_500,
                      "hash",
                      UnresolvedMessage.Reason.NO_TRANSACTION))));
      QuarantinedMessage held =
          new QuarantinedMessage(
              "ledger",
              "m" + i,
              i == 0 ? "salaries" : "credits",
              "=1," + i,
              new QueueId("credits", 0),
              i,
              1_500,
              "",
              i < 2
                  ? QuarantinedMessage.Reason.NO_TRANSACTION
                  : QuarantinedMessage.Reason.SENDER_UNKNOWN);
      log.write(List.of(log.replays().held(id, held), log.replays().revision(id)));
    }
  }

  void reconciliation() {
    report();
    site.await(
        "GET " + EVENT,
        it ->
            it.path("unresolvedMessages").asInt() == size
                && it.path("heldMessages").asInt() == size);
    site.rest("GET recovery-events");
    assertThat(findings()).isEqualTo(1);
    assertThat(site.pages(EVENT + "/messages", "messages", 4).json().path("messages"))
        .hasSize(size);
    assertThat(site.rest("GET " + EVENT + "/export").select(JsonNode::size).text("/1"))
        .startsWith("m0,salaries,\"'=1,0\",NO_TRANSACTION,1970-01-01T00:00:01.500Z,");
    assertThat(site.mq("recovery export " + ID).select(JsonNode::size).json()).hasSize(size + 1);
    assertThat(site.mq("recovery show " + ID).toString()).contains("needs attention", "salaries");
    deniedTopic();
    heldMessages();

    site.rest("GET recovery-events/none/export").refused();
    site.rest("POST " + EVENT + "/close {}").refused();
    site.mq("recovery close " + ID + " --reason booked");
    assertThat(site.rest("POST " + EVENT + "/close {'reason':'again'}").text("/closed/reason"))
        .isEqualTo("booked");
    ComparedSite.poll(this::findings, it -> it == 0);
    assertThat(site.mq("recovery list").toString()).doesNotContain(ID);
    assertThat(site.mq("recovery list --all").toString()).contains(ID);
    assertThat(
            site.rest("GET audit?action=recovery.&user=admin")
                .only("action", "reason")
                .json()
                .findValuesAsString("action"))
        .containsExactly(
            "recovery.close",
            "recovery.discard",
            "recovery.release",
            "recovery.export",
            "recovery.export",
            "recovery.export");
  }

  private void heldMessages() {
    assertThat(site.pages(EVENT + "/held", "messages", 4).json().path("messages")).hasSize(size);
    assertThat(site.rest("GET " + EVENT + "/held/export").select(JsonNode::size).json())
        .hasSize(size + 1);
    assertThat(site.mq("recovery list").toString()).contains(size + "+unknown");
    site.rest("POST " + EVENT + "/close {'reason':'too early'}").refused();
    site.rest("POST " + EVENT + "/release {'reason':'uncounted'}").refused();
    site.rest("POST " + EVENT + "/release {'reason':'miscounted','expected':1}").refused();
    site.rest("POST " + EVENT + "/release {'reason':'none','expected':0,'messageIds':[]}")
        .refused();
    assertThat(site.rest("POST " + EVENT + "/discard {'preview':true}").text("/count"))
        .isEqualTo(Integer.toString(size));

    assertThat(
            site.mq("recovery release " + ID + " --only no-transaction --reason booked --yes")
                .toString())
        .contains("released 2 quarantined messages");
    site.rest("POST " + EVENT + "/discard {'reason':'no debits','expected':" + (size - 2) + "}");
    assertThat(site.rest("GET " + EVENT + "/held").json().path("messages")).isEmpty();
  }

  private void deniedTopic() {
    site.rest("POST users/reconciler {'secret':'reconciler-secret','roles':['OPERATE']}");
    site.rest(
        "PUT users/reconciler/rights {'entries':[{'resource':'Topic:salaries','actions':['All'],'decision':'DENY'}]}");
    ComparedSite clerk = site.as("reconciler");
    assertThat(
            clerk
                .await("GET " + EVENT + "/messages", it -> it.has("leftOut"))
                .json()
                .path("messages"))
        .hasSize(size - 1);
    clerk.rest("GET " + EVENT + "/export").refused();
    clerk.rest("POST " + EVENT + "/close {'reason':'unseen'}").refused();
    clerk.rest("POST " + EVENT + "/discard {'reason':'unseen','expected':" + size + "}").refused();
  }

  private long findings() {
    return site
        .call("REST", "GET overview", ComparedSite.login(ComparedSite.ADMIN))
        .json()
        .findValuesAsString("code")
        .stream()
        .filter("RECOVERY_EVENT"::equals)
        .count();
  }
}
