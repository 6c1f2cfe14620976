package io.escrowmq.server.overview;

import io.escrowmq.broker.history.FindingAcknowledgements;
import io.escrowmq.server.overview.Finding.Code;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The findings of one inspection of a broker, with their states. Blocks; not thread-safe. */
public final class BrokerFindings {

  private static final Comparator<Finding> BY_URGENCY =
      Comparator.comparing(Finding::severity)
          .thenComparing(it -> it.state() == Finding.State.ACKNOWLEDGED);

  private final String broker;
  private final Optional<String> nameInCommands;
  private final FindingAcknowledgements acknowledgements;
  private final long inspectedAtMs;
  private final List<FindingDraft> drafts = new ArrayList<>();

  BrokerFindings(
      String broker,
      Optional<String> nameInCommands,
      FindingAcknowledgements acknowledgements,
      long inspectedAtMs) {
    this.inspectedAtMs = inspectedAtMs;
    this.broker = broker;
    this.nameInCommands = nameInCommands;
    this.acknowledgements = acknowledgements;
  }

  void add(FindingDraft draft) {
    drafts.add(draft);
  }

  void omit(Predicate<Code> codes) {
    drafts.removeIf(it -> codes.test(it.code()));
  }

  /** Omits the findings with these codes whose text mentions a cause. */
  void omit(Predicate<Code> codes, String cause) {
    drafts.removeIf(it -> codes.test(it.code()) && it.mentions(cause));
  }

  /**
   * Returns urgent findings first and acknowledged ones last, so that these displace no other. Adds
   * a finding for each code that has more findings than are listed.
   */
  List<Finding> list() {
    // Losses of groups, devices and links share a code, and must not displace each other.
    Map<String, Integer> reported = new HashMap<>();
    List<Finding> listed = new ArrayList<>();
    Set<Code> incomplete = EnumSet.noneOf(Code.class);
    drafts.stream()
        .map(it -> Map.entry(it.idPrefix(), build(it)))
        .sorted(Map.Entry.comparingByValue(BY_URGENCY))
        .forEachOrdered(it -> {
          if (reported.merge(it.getKey(), 1, Integer::sum)
              <= BrokerInspection.MAX_FINDINGS_PER_CODE) {
            listed.add(it.getValue());
          } else {
            incomplete.add(it.getValue().code());
          }
        });
    return Stream.concat(incomplete.stream().map(this::omission), listed.stream())
        .sorted(BY_URGENCY)
        .toList();
  }

  private Finding omission(Code code) {
    long limit = BrokerInspection.MAX_FINDINGS_PER_CODE;
    return build(
        FindingDraft.of(Code.FINDINGS_OMITTED, DetailsLink.CLUSTER)
            .subject(code.name())
            .count(limit)
            .text(
                "A broker has more than %s findings with the code %s, and lists only the most urgent ones"
                    .formatted(limit, code)));
  }

  /** Finds a finding, even one that is beyond the limit of its code. */
  public Optional<Finding> find(String id) {
    return draftOf(id).map(this::build);
  }

  /**
   * Acknowledges a finding that has a state, as it was inspected, unless it is acknowledged
   * already.
   */
  public Finding acknowledge(String id) {
    FindingDraft draft = draftOf(id).orElseThrow();
    if (build(draft).state() == Finding.State.OPEN) {
      acknowledgements.acknowledge(draft.seenOn(broker, inspectedAtMs));
    }
    return build(draft);
  }

  private Optional<FindingDraft> draftOf(String id) {
    return drafts.stream().filter(it -> it.idOn(broker).equals(id)).findFirst();
  }

  private Finding build(FindingDraft draft) {
    return draft.build(broker, nameInCommands, acknowledgements::find);
  }
}
