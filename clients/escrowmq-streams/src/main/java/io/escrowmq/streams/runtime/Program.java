package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Plan;
import java.util.List;
import java.util.Map;

/**
 * A topology as it is run. It has no state, so that instances and threads share it.
 *
 * @param sources by topic
 * @param steps each behind all that send to it
 * @param watermarks the names of all that a task keeps; the first is that of a source
 */
public record Program(
    String application,
    Plan plan,
    Map<String, Source> sources,
    List<Step> steps,
    List<String> watermarks) {

  /** Takes values, and says what follows from them to the work in hand. */
  @FunctionalInterface
  public interface Sink<V> {
    void accept(V value, Work work);
  }

  /**
   * Where the messages of a topic go.
   *
   * @param timedAtOnce true unless a later step finds the time of its events
   */
  public record Source(Sink<byte[]> sink, boolean isTable, boolean timedAtOnce) {}

  /** What a partition does in a cycle. */
  public sealed interface Step {
    String name();
  }

  /**
   * Something that a watermark waits for.
   *
   * @param topic whose tasks have it; empty for the partitions
   * @param watermark its name there
   * @param delayMs how far results may lie behind it
   */
  public record Upstream(String topic, String watermark, long delayMs) {}

  /** How values go through a queue. */
  public interface Codec {
    byte[] encode(Object value);

    Object decode(byte[] bytes);
  }

  /**
   * Events at the partitions of their keys.
   *
   * @param stores those that its events may look at
   * @param upstream empty if nothing depends on its watermark
   * @param table the topic, if these are the messages of a table; else empty
   * @param tables steps of tables, whose older messages go first
   */
  public record HandOver(
      String name,
      Codec codec,
      Sink<Object> sink,
      List<Store> stores,
      List<Upstream> upstream,
      String table,
      List<String> tables)
      implements Step {}

  /**
   * What is due in a store.
   *
   * @param inputs the steps whose watermarks all have to reach it
   * @param sink gets the state of a key, and does what is due first
   * @param drop gives that up instead
   */
  public record Timed(Store store, List<String> inputs, Sink<KeyState> sink, Sink<KeyState> drop)
      implements Step {
    @Override
    public String name() {
      return store.name();
    }
  }

  List<HandOver> handOvers() {
    return steps.stream().filter(HandOver.class::isInstance).map(HandOver.class::cast).toList();
  }

  /** True if anything depends on how far other tasks are. */
  boolean waitsForOthers() {
    return handOvers().stream().anyMatch(it -> !it.upstream().isEmpty() || !it.tables().isEmpty());
  }

  /** True if a watermark of the partitions waits for another one of theirs. */
  boolean passesTimeOn() {
    return handOvers().stream()
        .flatMap(it -> it.upstream().stream())
        .anyMatch(it -> it.topic().isEmpty());
  }
}
