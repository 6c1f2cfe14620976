package io.escrowmq.node;

import io.escrowmq.spi.storage.StorageException;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The figures of several shards as those of the server that serves them. What was counted stays
 * counted when its shard leaves: a counter that fell would look like one that began anew, and all
 * that the others had counted like new events. Thread-safe.
 */
public final class ShardFigures<S> {

  private static final Logger log = LoggerFactory.getLogger(ShardFigures.class);

  private static final String COUNTER = "-total";

  /** What engines count without saying so in its name. */
  private static final Set<String> COUNTERS = Set.of("storage-syncs", "storage-batches");

  /** Each shard has all of these, or most: added up, one thing would count several times. */
  private static final Set<String> SHARED =
      Set.of(
          "broker-topics",
          "broker-consumer-groups",
          "broker-clients",
          "broker-consumers",
          "broker-producers",
          "broker-shared-client-ids",
          "storage-disk-used-percent",
          "storage-groups-written");

  /** The shards' files are on one disk. */
  private static final String FREE = "storage-free-bytes";

  private final Function<S, Map<String, Long>> figures;
  private final Function<S, Map<String, Long>> lastFigures;
  private final Map<String, Long> left = new HashMap<>();
  private final List<Seen<S>> seen = new ArrayList<>();

  /** What a shard says of itself while served here, and what it still can when it has left. */
  ShardFigures(Function<S, Map<String, Long>> figures, Function<S, Map<String, Long>> lastFigures) {
    this.figures = figures;
    this.lastFigures = lastFigures;
  }

  /** For the shards of a server. */
  public static ShardFigures<EscrowNode> ofNodes() {
    return new ShardFigures<>(EscrowNode::statistics, EscrowNode::lastStatistics);
  }

  /** A shard and its counters at the last look. It is not kept alive by that. */
  private record Seen<S>(WeakReference<S> shard, Map<String, Long> counted) {}

  /** All figures of the shards that are served now, and of the others what they counted here. */
  synchronized SortedMap<String, Long> of(Collection<S> serving) {
    forgetAllBut(serving);
    SortedMap<String, Long> all = new TreeMap<>(left);
    for (S shard : serving) {
      Map<String, Long> now = now(shard);
      Map<String, Long> counted = counted(shard);
      now.forEach((name, value) -> {
        if (isCounter(name)) {
          counted.put(name, value);
        }
        all.merge(name, value, (one, other) -> together(name, one, other));
      });
    }
    return all;
  }

  private Map<String, Long> now(S shard) {
    try {
      return figures.apply(shard);
    } catch (StorageException e) {
      log.debug("a shard's store does not say how it is; the others do", e);
      return lastFigures.apply(shard);
    }
  }

  private Map<String, Long> counted(S shard) {
    for (Seen<S> before : seen) {
      if (shard.equals(before.shard().get())) {
        return before.counted();
      }
    }
    Seen<S> first = new Seen<>(new WeakReference<>(shard), new HashMap<>());
    seen.add(first);
    return first.counted();
  }

  private void forgetAllBut(Collection<S> serving) {
    for (Iterator<Seen<S>> each = seen.iterator(); each.hasNext(); ) {
      Seen<S> before = each.next();
      S shard = before.shard().get();
      if (serving.stream().noneMatch(it -> it.equals(shard))) {
        each.remove();
        add(before.counted(), shard);
      }
    }
  }

  private void add(Map<String, Long> counted, @Nullable S shard) {
    if (shard != null) {
      lastFigures
          .apply(shard)
          .forEach((name, value) -> {
            if (isCounter(name)) {
              counted.merge(name, value, Math::max);
            }
          });
    }
    counted.forEach((name, value) -> left.merge(name, value, Long::sum));
  }

  private static boolean isCounter(String name) {
    return name.endsWith(COUNTER)
        || name.contains("-bucket-")
        || name.endsWith("s-sum")
        || COUNTERS.contains(name);
  }

  /** An age is that of the oldest, room is that of the disk, and the rest adds up. */
  private static long together(String name, long one, long other) {
    if (name.equals(FREE)) {
      return Math.min(one, other);
    }
    return SHARED.contains(name) || name.contains("-oldest-") ? Math.max(one, other) : one + other;
  }
}
