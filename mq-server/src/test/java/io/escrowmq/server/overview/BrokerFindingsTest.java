package io.escrowmq.server.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.history.FindingAcknowledgements;
import io.escrowmq.node.NodeHealth;
import io.escrowmq.node.placement.PlacementProblem;
import io.escrowmq.node.placement.PlacementProblem.Kind;
import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.server.overview.Finding.Severity;
import io.escrowmq.server.overview.Finding.State;
import io.escrowmq.spi.storage.StorageHealth;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BrokerFindingsTest {

  private static final long INSPECTED_AT_MS = 1_000;

  private final List<FindingAcknowledgements.SeenFinding> recorded = new ArrayList<>();

  private final FindingAcknowledgements acknowledgements =
      new FindingAcknowledgements() {
        @Override
        public Optional<Acknowledgement> find(String id) {
          return recorded.reversed().stream()
              .filter(it -> it.id().equals(id))
              .findFirst()
              .map(it -> new Acknowledgement(it.mark(), it.seenAtMs(), 5_000, "ann", "resent"));
        }

        @Override
        public void acknowledge(SeenFinding finding) {
          recorded.add(finding);
        }
      };

  private BrokerFindings inspect(FindingOccurrence occurrence, int groups) {
    BrokerFindings findings =
        new BrokerFindings("a", Optional.empty(), acknowledgements, INSPECTED_AT_MS);
    for (int i = 0; i < groups; i++) {
      findings.add(
          FindingDraft.of(CountedText.LOSS_OF_GROUP, DetailsLink.CLUSTER)
              .subject("group-" + i)
              .topic("payments")
              .count(3L)
              .past(occurrence));
    }
    return findings;
  }

  /** Returns the findings of a stalled broker with a loss, beside an unavailable database. */
  private List<String> besideDatabase(List<Integer> shards, String healthRemedy) {
    BrokerFindings findings = new BrokerFindings("a", Optional.empty(), acknowledgements, 0);
    for (Code code : List.of(Code.STORE_FAILING, Code.BROKER_STALLED, Code.MESSAGES_LOST)) {
      findings.add(FindingDraft.of(code, DetailsLink.CLUSTER).text("text"));
    }
    PlacementProblem problem =
        new PlacementProblem(Kind.DATABASE_UNAVAILABLE, "second", shards, "away", "Start it.");
    PlacementInspection.run(
        List.of(problem),
        shard -> "b-" + shard,
        new NodeHealth(true, "reason", healthRemedy, StorageHealth.UP, Map.of()),
        findings);
    return findings.list().stream().map(it -> it.severity() + " " + it.code()).toList();
  }

  private static String healthId(String broker, boolean canSend, String reason, String remedy) {
    NodeHealth health = new NodeHealth(canSend, reason, remedy, StorageHealth.UP, Map.of());
    return FindingDraft.ofHealth(health).idOn(broker);
  }

  @Test
  void oneFullDiskIsOneFindingForAllBrokers() {
    assertThat(healthId("a", true, "member c is 91 % full", "Free disk space."))
        .isEqualTo(healthId("b", true, "member c is 92 % full", "Free disk space."))
        .isNotEqualTo(healthId("b", true, "member d is silent", "Start it."));
    assertThat(healthId("a", false, "it has failed", "Restart it."))
        .isNotEqualTo(healthId("b", false, "it has failed", "Restart it."));
  }

  @Test
  void anUnavailableDatabaseReplacesOnlyTheFindingsThatItCauses() {
    assertThat(besideDatabase(List.of(1), "Start it."))
        .containsExactly("ACT MESSAGES_LOST", "ACT DATABASE_UNAVAILABLE");
    assertThat(besideDatabase(List.of(1), "Free disk space.")).contains("ACT STORE_FAILING");
    assertThat(besideDatabase(List.of(), ""))
        .contains("ACT BROKER_STALLED", "LOOK DATABASE_UNAVAILABLE");
  }

  @Test
  void anUnavailableDatabaseKeepsTheOutboxFindingsThatHaveAnotherCause() {
    List<String> others =
        List.of("broker b-10: no permission", "the table is missing", "database second-app", "");
    BrokerFindings findings = new BrokerFindings("a", Optional.empty(), acknowledgements, 0);
    Stream.concat(others.stream(), Stream.of("broker b-1: refused", "database second is away"))
        .forEach(it ->
            findings.add(FindingDraft.of(Code.OUTBOX_NOT_SENDING, DetailsLink.CLUSTER).text(it)));

    PlacementInspection.run(
        List.of(new PlacementProblem(Kind.DATABASE_UNAVAILABLE, "second", List.of(1), "away", "")),
        shard -> "b-" + shard,
        new NodeHealth(true, "", "", StorageHealth.UP, Map.of()),
        findings);

    assertThat(findings.list())
        .filteredOn(it -> it.code() == Code.OUTBOX_NOT_SENDING)
        .map(Finding::text)
        .isEqualTo(others);
  }

  private static void acknowledgeAll(BrokerFindings findings) {
    for (Finding finding : findings.list()) {
      assertThat(findings.acknowledge(finding.id()).state()).isEqualTo(State.ACKNOWLEDGED);
    }
  }

  private Finding only(FindingOccurrence occurrence) {
    return inspect(occurrence, 1).list().getFirst();
  }

  @Test
  void aChangedMarkOpensTheFindingAgain() {
    acknowledgeAll(inspect(FindingOccurrence.marked("3"), 1));

    assertThat(only(FindingOccurrence.marked("3")).severity()).isEqualTo(Severity.LOOK);
    assertThat(only(FindingOccurrence.marked("4")))
        .extracting(Finding::severity, Finding::state, Finding::acknowledged)
        .containsExactly(Severity.ACT, State.OPEN, null);
  }

  @Test
  void anOccurrenceBetweenTheInspectionAndTheAcknowledgementIsOpen() {
    acknowledgeAll(inspect(FindingOccurrence.lastAt(900), 1));

    assertThat(only(FindingOccurrence.lastAt(900)).state()).isEqualTo(State.ACKNOWLEDGED);
    assertThat(only(FindingOccurrence.lastAt(INSPECTED_AT_MS + 1)).state()).isEqualTo(State.OPEN);
  }

  @Test
  void aRepeatedAcknowledgementIsNotRecorded() {
    acknowledgeAll(inspect(FindingOccurrence.marked("3"), 1));
    acknowledgeAll(inspect(FindingOccurrence.marked("3"), 1));

    assertThat(recorded).hasSize(1);
  }

  @Test
  void acknowledgedFindingsDisplaceNoOpenOne() {
    int limit = BrokerInspection.MAX_FINDINGS_PER_CODE;
    acknowledgeAll(inspect(FindingOccurrence.marked("3"), limit));

    List<Finding> listed = inspect(FindingOccurrence.marked("3"), limit + 1).list();

    assertThat(listed).filteredOn(it -> it.code() == Code.MESSAGES_LOST).hasSize(limit);
    assertThat(listed.getFirst().subject()).isEqualTo("group-" + limit);
  }

  @Test
  void anIncompleteListSaysSo() {
    assertThat(omissionsAmong(BrokerInspection.MAX_FINDINGS_PER_CODE)).isEmpty();
    assertThat(omissionsAmong(250))
        .singleElement()
        .asString()
        .contains("more than 100", "GROUP_PAUSED");
  }

  private List<String> omissionsAmong(int groups) {
    BrokerFindings findings = new BrokerFindings("a", Optional.empty(), acknowledgements, 0);
    BrokerInspection.worst(IntStream.range(0, groups).boxed(), it -> it)
        .forEach(it ->
            findings.add(
                FindingDraft.of(CountedText.GROUP_PAUSED, DetailsLink.CLUSTER)
                    .subject("group-" + it)
                    .count(1L)));
    return findings.list().stream()
        .filter(it -> it.code() == Code.FINDINGS_OMITTED)
        .map(Finding::text)
        .toList();
  }

  @Test
  void theLossesOfGroupsDisplaceNoLossOfALink() {
    BrokerFindings findings =
        inspect(FindingOccurrence.marked("3"), BrokerInspection.MAX_FINDINGS_PER_CODE);
    findings.add(
        FindingDraft.of(CountedText.LOSS_OF_LINK, DetailsLink.CLUSTER)
            .idPrefix("LINK_GAP")
            .subject("shop")
            .count(1L));

    assertThat(findings.list()).map(Finding::subject).contains("shop");
  }
}
