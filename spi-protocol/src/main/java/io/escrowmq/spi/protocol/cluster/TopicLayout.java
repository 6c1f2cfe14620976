package io.escrowmq.spi.protocol.cluster;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * A topic's write queues by shard, and the rule that maps a key to a shard and a queue. The light
 * client applies the same rule to its routes. A single server is shard 0. Immutable.
 *
 * @param version starts at {@link #FIRST_VERSION}, and rises with each resize
 * @param queues the number of write queues, indexed by shard; 0 where the topic is not writable
 * @param earlier the distinct former layouts, oldest first, whose shards may know idempotency keys
 */
public record TopicLayout(int version, List<Integer> queues, List<TopicLayout> earlier) {

  /** The version of a topic that was never resized. */
  public static final int FIRST_VERSION = 1;

  /** The version of a send that names no layout. */
  public static final int NO_VERSION = 0;

  /** Raises a version to its {@linkplain #unchecked unchecked} form. */
  public static final int UNCHECKED_OFFSET = 100_000_000;

  private static final int MAX_EARLIER = 16;
  private static final int ANY_QUEUE = -1;

  /**
   * The destination of a send.
   *
   * @param queue -1 lets the shard choose
   * @param version the layout version that the send must name
   */
  public record Target(int shard, int queue, int version) {}

  public TopicLayout {
    int shards = queues.size();
    while (shards > 0 && queues.get(shards - 1) == 0) {
      shards--;
    }
    queues = List.copyOf(queues.subList(0, shards));
    earlier = List.copyOf(earlier);
  }

  /** Returns the layout of a new topic. */
  public static TopicLayout first(List<Integer> queues) {
    return new TopicLayout(FIRST_VERSION, queues, List.of());
  }

  /** Returns the next version, or this layout if the queues are the same or none is writable. */
  public TopicLayout resized(List<Integer> newQueues) {
    List<Integer> next = first(newQueues).queues;
    if (next.equals(queues) || next.isEmpty()) {
      return this;
    }
    List<TopicLayout> all = new ArrayList<>(earlier);
    all.add(new TopicLayout(version, queues, List.of()));
    all.removeIf(it -> it.queues.equals(next) || it.queues.isEmpty());
    return new TopicLayout(
        version + 1, next, all.subList(Math.max(0, all.size() - MAX_EARLIER), all.size()));
  }

  /** Returns the number of write queues of any shard. */
  public int queuesOf(int shard) {
    return shard < queues.size() ? queues.get(shard) : 0;
  }

  /** Returns the number of write queues on all shards. */
  public int queueCount() {
    return queues.stream().mapToInt(Integer::intValue).sum();
  }

  /** Returns the shards with write queues, in the alphabetical order of their brokers' names. */
  public List<Integer> shards() {
    return IntStream.range(0, queues.size())
        .filter(shard -> queues.get(shard) > 0)
        .boxed()
        .sorted(Comparator.comparing(shard -> Integer.toString(shard)))
        .toList();
  }

  /** Returns the queue of an ordering key or a compaction key; shard 0 if none is writable. */
  public Target queueOf(String orderingKey) {
    int index = Math.abs(orderingKey.hashCode() % Math.max(1, queueCount()));
    for (int shard : shards()) {
      if (index < queues.get(shard)) {
        return new Target(shard, index, version);
      }
      index -= queues.get(shard);
    }
    return new Target(0, ANY_QUEUE, version);
  }

  /** Returns the shard of an idempotency key or a transaction key; 0 if none is writable. */
  public Target shardOf(String key) {
    List<Integer> shards = shards();
    int shard = shards.isEmpty() ? 0 : shards.get(Math.floorMod(key.hashCode(), shards.size()));
    return new Target(shard, ANY_QUEUE, version);
  }

  /**
   * Returns the layouts by which a send with an idempotency key is tried, in order, for as long as
   * the result is {@code STALE_LAYOUT}. The last one is this layout. Each other one leads to a
   * further shard that may have the first send, and has the negative of this version, with which
   * that shard only looks for the send. With a former version, a shard that has not switched yet
   * would store the message.
   *
   * @param destination the message's destination in a layout
   */
  public List<TopicLayout> attempts(Function<TopicLayout, Target> destination) {
    SequencedMap<Integer, TopicLayout> byShard = new LinkedHashMap<>();
    for (TopicLayout former : earlier) {
      byShard.putLast(
          destination.apply(former).shard(), new TopicLayout(-version, former.queues, List.of()));
    }
    byShard.putLast(destination.apply(this).shard(), this);
    return List.copyOf(byShard.values());
  }

  /**
   * Returns this layout for a send with an idempotency key that has skipped the lookups of its
   * {@link #attempts}. The shard stores the message only if it knows that no former shard has the
   * key. Otherwise the result is {@code STALE_LAYOUT}, and the attempts must follow.
   */
  public TopicLayout unchecked() {
    return new TopicLayout(version + UNCHECKED_OFFSET, queues, List.of());
  }

  /** Returns the destinations of the {@link #attempts} of a send with an idempotency key. */
  public List<Target> targetsOf(Optional<String> orderingKey, String idempotencyKey) {
    Function<TopicLayout, Target> destination =
        layout -> orderingKey.map(layout::queueOf).orElseGet(() -> layout.shardOf(idempotencyKey));
    return attempts(destination).stream().map(destination).toList();
  }
}
