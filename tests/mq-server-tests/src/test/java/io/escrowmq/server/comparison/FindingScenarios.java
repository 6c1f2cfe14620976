package io.escrowmq.server.comparison;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** A loss to which every broker contributes equally, and its acknowledgement. */
record FindingScenarios(ComparedSite site) {

  private static final int LOST = 30;

  void losses() {
    site.rest("POST topics {'name':'expired','queues':1}");
    site.rest("POST groups {'name':'latecomers'}");
    site.rest("POST groups/latecomers/offset-resets {'topic':'expired','to':'EARLIEST'}")
        .only("topic");
    List<BrokerServices> brokers = site.brokers();
    brokers.forEach(it -> lose(it, LOST / brokers.size()));
    JsonNode loss = loss();
    assertThat(loss.path("text").asString()).startsWith("latecomers lost 30 messages of expired");

    String id = loss.path("id").asString();
    String acknowledge = "POST findings/" + id + "/acknowledge ";
    site.rest(acknowledge + "{}").refused();
    site.rest("POST findings/none/acknowledge {'note':'resent'}").refused();
    site.rest(acknowledge + "{'note':'resent','count':29}").refused();
    site.rest(acknowledge + "{'note':'resent','count':1}").refused();
    assertThat(loss().path("state").asString()).isEqualTo("OPEN");
    site.rest(acknowledge + "{'note':'resent','count':30}").without("command");
    assertThat(loss().path("severity").asString()).isEqualTo("LOOK");

    lose(brokers.getLast(), 1);
    assertThat(loss().path("severity").asString()).isEqualTo("ACT");
    site.mq("finding acknowledge " + id + " --note again");
    assertThat(loss().path("state").asString()).isEqualTo("ACKNOWLEDGED");
    assertThat(loss().at("/acknowledged/note").asString()).isEqualTo("again");
  }

  /** Reports a deletion as retention does. */
  private static void lose(BrokerServices broker, int messages) {
    ((QueueReaders) broker.operations().retention())
        .forgotten(Map.of(new QueueId("expired", 0), new QueueBounds(0, messages)));
  }

  private JsonNode loss() {
    RecordedResult overview =
        site.rest("GET overview")
            .select(it -> TransactionScenarios.findings(it, "MESSAGES_LOST"))
            .without("command");
    return TransactionScenarios.findings(overview.json(), "MESSAGES_LOST").getFirst();
  }
}
