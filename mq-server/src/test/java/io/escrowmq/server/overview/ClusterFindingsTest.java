package io.escrowmq.server.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.http.api.JsonRequests;
import io.escrowmq.node.placement.PlacementProblem;
import io.escrowmq.node.placement.PlacementProblem.Kind;
import io.escrowmq.server.overview.Finding.Code;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.node.ObjectNode;

final class ClusterFindingsTest {

  private final ClusterFindings cluster = new ClusterFindings();

  private void add(String broker, FindingDraft finding) {
    cluster.add(
        broker,
        JsonRequests.MAPPER.valueToTree(
            finding.build(broker, Optional.of(broker), _ -> Optional.empty())));
  }

  private static FindingDraft of(CountedText text, String topic, long count) {
    return FindingDraft.of(text, DetailsLink.group("billing"))
        .subject("billing")
        .topic(topic)
        .count(count);
  }

  private List<String> members(String name) {
    return cluster.list().stream().map(it -> it.path(name).asString()).toList();
  }

  @Test
  void lossesAddUpForEachTopicWhetherTheirNumbersAreEqualOrNot() {
    List.of("a", "b", "c").forEach(it -> add(it, of(CountedText.LOSS_OF_GROUP, "payments", 10)));
    add("a", of(CountedText.LOSS_OF_GROUP, "refunds", 1).since(2_000L));
    add("c", of(CountedText.LOSS_OF_GROUP, "refunds", 2).since(1_500L));

    assertThat(members("count")).containsExactly("30", "3");
    assertThat(members("text").getFirst()).startsWith("billing lost 30 messages of payments: ");
    ObjectNode refunds = cluster.list().getLast();
    assertThat(refunds.path("brokers")).hasToString("[\"a\",\"c\"]");
    assertThat(refunds.path("since").asString()).isEqualTo("1970-01-01T00:00:01.500Z");
    assertThat(refunds.path("command").asString()).isEqualTo("./mq group show billing");
  }

  @Test
  void aSharedConditionIsOneFindingAlthoughItsTextsDiffer() {
    add(
        "a",
        FindingDraft.of(Code.JOB_UNHEALTHY, DetailsLink.job("j"))
            .count(7L)
            .text("for 61 s")
            .urgentOnlyIf(false));
    assertThat(cluster.isWell()).isTrue();
    add("b", FindingDraft.of(Code.JOB_UNHEALTHY, DetailsLink.job("j")).count(6L).text("for 62 s"));

    assertThat(members("count")).containsExactly("7");
    assertThat(members("text")).containsExactly("for 62 s");
    assertThat(cluster.isWell()).isFalse();
  }

  @Test
  void anOutageNamesOnlyTheBrokersOfItsDatabase() {
    PlacementProblem outage =
        new PlacementProblem(Kind.DATABASE_UNAVAILABLE, "second", List.of(1, 2), "away", "Start.");
    cluster.addOutage("b", outage);
    cluster.addOutage("c", outage);
    add("a", PlacementInspection.findingOf(outage));

    assertThat(cluster.list())
        .singleElement()
        .extracting(it -> it.path("brokers"))
        .hasToString("[\"b\",\"c\"]");
  }

  @Test
  void eachBrokerKeepsItsOwnStatements() {
    for (String broker : List.of("a", "b")) {
      add(broker, FindingDraft.of(Code.STORE_INDEXES_OUTDATED, DetailsLink.CLUSTER).text(broker));
    }
    assertThat(members("text")).containsExactly("a", "b");
  }

  @ParameterizedTest
  @EnumSource
  void aCountedTextHasTheSum(CountedText text) {
    List.of("a", "b", "c").forEach(it -> add(it, of(text, "payments", 1)));

    assertThat(members("count")).containsExactly("3");
    assertThat(members("text")).containsExactly(text.format("billing", "payments", 3));
  }

  @Test
  void theGapsOfALinkAreSummarized() {
    add("a", of(CountedText.LOSS_OF_LINK, "", 2).text("queue 0 has missed 2"));
    add("b", of(CountedText.LOSS_OF_LINK, "", 3).text("queue 1 has missed 3"));

    assertThat(members("text").getFirst()).contains("has missed 5 messages in total");
  }

  @ParameterizedTest
  @CsvSource({
    "'The store went back in time, and may have lost acknowledged writes. Close it', 8",
    "The database of the sender bank went back in time. Close it, 4"
  })
  void ofTheRecoveryEventsOnlyTheLossesOfAStoreAddUp(String text, String count) {
    for (String broker : List.of("a", "b")) {
      add(
          broker,
          FindingDraft.of(Code.RECOVERY_EVENT, new DetailsLink("recovery/1", ""))
              .count(4L)
              .text(text));
    }

    assertThat(members("count")).containsExactly(count);
  }

  @Test
  void aLossThatRelease120ReportsJoinsTheSum() {
    cluster.add(
        "earlier",
        (ObjectNode)
            JsonRequests.MAPPER.readTree(
                """
                {"id":"594a1c9f6b46","code":"UNREAD_DELETED","kind":"MESSAGES_LOST","severity":"ACT","count":1,
                 "subject":"billing","topic":"payments","page":"groups/billing","command":"./mq group show billing",
                 "text":"billing lost 1 message of payments: deleted by retention before the group had read them"}
                """));
    add("a", of(CountedText.LOSS_OF_GROUP, "payments", 10).idPrefix("UNREAD_DELETED"));

    assertThat(members("code")).containsExactly("MESSAGES_LOST");
    assertThat(members("text").getFirst()).startsWith("billing lost 11 messages of payments");
    assertThat(cluster.list().getFirst().has("kind")).isFalse();
  }

  @Test
  void aCodeOfALaterReleaseIsKept() {
    for (String broker : List.of("a", "b")) {
      cluster.add(
          broker,
          (ObjectNode)
              JsonRequests.MAPPER.readTree(
                  "{\"id\":\"1\",\"code\":\"NEW\",\"severity\":\"ACT\",\"count\":2,\"command\":\"\"}"));
    }
    assertThat(members("code")).containsExactly("NEW");
    assertThat(cluster.isWell()).isFalse();
  }
}
