package io.escrowmq.migration;

import io.escrowmq.migration.pending.BrokerCut;
import io.escrowmq.migration.placement.QueueRouter;
import io.escrowmq.migration.placement.SourceQueue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/** Gives the migrated groups their positions on the target, once all visible messages are there. */
final class OffsetCopier {

  private static final int MAX_OFFSETS_PER_BATCH = 1000;
  private static final String KEY = "offsets";

  private final TargetCluster target;
  private final HandoverPlan handover;
  private final Map<String, List<BrokerCut.Offset>> byBroker = new TreeMap<>();

  OffsetCopier(TargetCluster target, HandoverPlan handover) {
    this.target = target;
    this.handover = handover;
    QueueRouter router = handover.router();
    Map<SourceQueue, QueueCopier> copied = new HashMap<>();
    handover
        .ranges()
        .forEach(it -> copied.put(it.queue(), new QueueCopier(target, router, it.queue())));
    for (BrokerCut cut : handover.cuts()) {
      for (BrokerCut.Offset it : cut.offsets()) {
        QueueCopier copier = copied.get(cut.queue(it.topic(), it.queue()));
        if (copier != null && router.groups().contains(it.group()) && it.offset() >= 0) {
          long offset = copier.progress().orElseThrow().targetOffset(it.offset());
          byBroker
              .computeIfAbsent(copier.queue().broker(), _ -> new ArrayList<>())
              .add(
                  new BrokerCut.Offset(
                      it.group(), it.topic(), copier.queue().id().queue(), offset));
        }
      }
    }
  }

  /** Describes the groups whose offsets differ between two lists of cuts. */
  static Optional<String> moved(QueueRouter router, List<BrokerCut> before, List<BrokerCut> now) {
    Set<Map.Entry<String, BrokerCut.Offset>> known = positions(router, before);
    Set<String> groups =
        positions(router, now).stream()
            .filter(it -> !known.contains(it))
            .map(it -> it.getValue().group())
            .collect(Collectors.toCollection(TreeSet::new));
    return groups.isEmpty() ? Optional.empty() : Optional.of(groups.toString());
  }

  /** Omits the offset 0, which a broker commits by itself in a new retry topic of POP. */
  private static Set<Map.Entry<String, BrokerCut.Offset>> positions(
      QueueRouter router, List<BrokerCut> cuts) {
    return cuts.stream()
        .flatMap(cut -> cut.offsets().stream().map(it -> Map.entry(cut.broker(), it)))
        .filter(it -> router.groups().contains(it.getValue().group()) && it.getValue().offset() > 0)
        .collect(Collectors.toSet());
  }

  int count() {
    return byBroker.values().stream().mapToInt(List::size).sum();
  }

  void copy() {
    byBroker.forEach((broker, all) -> {
      int done = target.progress(broker, KEY, Integer.class).orElse(0);
      for (List<BrokerCut.Offset> part : parts(all.subList(done, all.size()))) {
        done += part.size();
        target.write(broker, KEY, done, Map.of("offsets", part));
      }
    });
    for (String broker : handover.router().targets()) {
      List<BrokerInspector.PopMode> modes = handover.popModesOn(broker);
      if (!modes.isEmpty() && target.progress(broker, "pop-modes", Boolean.class).isEmpty()) {
        target.write(broker, "pop-modes", true, Map.of("popModes", modes));
      }
    }
  }

  List<String> recount() {
    List<String> missing = new ArrayList<>();
    byBroker.forEach((broker, all) ->
        parts(all).forEach(part -> missing.addAll(target.missing(broker, "offsets", part))));
    return missing;
  }

  private static List<List<BrokerCut.Offset>> parts(List<BrokerCut.Offset> all) {
    return all.stream().gather(Gatherers.windowFixed(MAX_OFFSETS_PER_BATCH)).toList();
  }
}
