package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.Plan;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The executable form of a topology. It is stateless, so instances and threads can share it.
 *
 * @param sources the sources by topic
 * @param resendTargets the steps at which the resent dead letters of {@code isolateFailures}
 *     continue, by step name plus {@link #RESULT_ROUTE_SUFFIX}
 * @param steps the steps, each after all steps that send to it
 * @param watermarks the names of all watermarks that a task keeps; the first is the source
 *     watermark
 * @param ordered whether results depend on the order of events or on the watermark, so that all
 *     queues must be merged by arrival
 * @param commutative whether each step has the same results for any order of its events, given the
 *     watermark at each event's arrival
 * @param adapt receives the steps that the brokers have stored, if the application exists, and
 *     returns this topology adjusted to their state; throws if the state is incompatible
 */
public record CompiledTopology(
    String application,
    Plan plan,
    Map<String, Source> sources,
    Map<String, Sink<byte[]>> resendTargets,
    List<Step> steps,
    List<String> watermarks,
    boolean ordered,
    boolean commutative,
    Function<Optional<Open.StoredSteps>, CompiledTopology> adapt) {

  /**
   * Appended to the name of an {@code isolateFailures} step in the route property of its dead
   * letters. Step names cannot contain a slash, so the route cannot be mistaken for that of a
   * repartition step.
   */
  public static final String RESULT_ROUTE_SUFFIX = "/result";

  /** Receives values, and records their effects in the current processing context. */
  @FunctionalInterface
  public interface Sink<V> {
    void accept(V value, ProcessingContext context);
  }

  /**
   * An input topic: the sink that receives its messages, and how the topic is read.
   *
   * @param usesSendTime true unless a later step assigns the event time
   * @param usesProperties whether the sink reads the message's tag, keys or properties
   * @param fromOldest whether the topic is read from its oldest message despite a start time
   * @param preloaded whether the messages that exist at the first read precede all events
   * @param loads for each store that needs all messages of the topic, the load that fills the
   *     store; see {@link TableReload}
   * @param readAhead null unless another thread may decode the bodies
   */
  public record Source(
      Sink<byte[]> sink,
      boolean isTable,
      boolean usesSendTime,
      boolean usesProperties,
      boolean fromOldest,
      boolean preloaded,
      Map<String, Long> loads,
      @Nullable ReadAhead readAhead) {}

  /** A thread-safe decoder of bodies, and the receiver of its values. */
  public record ReadAhead(Function<byte[], Object> decoder, Sink<Object> sink) {

    @SuppressWarnings("unchecked") // the sink receives only the decoder's values
    public static <V> ReadAhead of(Function<byte[], Object> decoder, Sink<V> sink) {
      return new ReadAhead(decoder, (Sink<Object>) sink);
    }
  }

  /**
   * A stateful step, which runs in the partitions: either it processes repartitioned events, or it
   * fires the timers of a store.
   */
  public sealed interface Step {
    String name();
  }

  /**
   * An input of a step's watermark: the watermark of a topic or an earlier step that sends events
   * to the step.
   *
   * @param topic the input topic that sends the events; empty if an earlier step sends them
   * @param watermark {@code TaskRow.SOURCE} for a topic, or else the name of the earlier step
   * @param delayMs the maximum time by which results may lag that watermark
   */
  public record Upstream(String topic, String watermark, long delayMs) {}

  /** Serializes values for a repartition queue. */
  public interface Codec {
    byte[] encode(Object value);

    Object decode(byte[] bytes);
  }

  /**
   * A step that processes events at the partitions of their keys.
   *
   * @param stores the stores that its events may access
   * @param upstream the watermarks of all topics and steps that send to it
   * @param timed whether a later step, such as a window, depends on this step's watermark
   * @param table the topic if the events are the messages of a table, otherwise empty
   * @param tables the steps of the input tables with which this step joins; it only reads their
   *     stores
   */
  public record Repartition(
      String name,
      Codec codec,
      Sink<Object> sink,
      List<StateStore> stores,
      List<Upstream> upstream,
      boolean timed,
      String table,
      List<String> tables)
      implements Step {
    /** Whether the step receives events directly from the tasks of a topic. */
    boolean readsTopic(String topic) {
      for (int i = 0; i < upstream.size(); i++) {
        if (upstream.get(i).topic().equals(topic)) {
          return true;
        }
      }
      return false;
    }
  }

  /**
   * A step that fires the timers of a store.
   *
   * @param inputs the steps whose watermarks must all reach a timer's due time
   * @param sink receives a key's state and performs its earliest due action
   * @param drop discards that action instead
   * @param delayMs the maximum time by which the results of a timer may precede its due time, or
   *     {@link #NO_RESULTS}
   * @param otherStores further stores that the actions may access for the key
   * @param shiftMs how much later than their due time the timers fire. Due times are stored, so a
   *     store whose grace period has changed keeps them, and shifts its watermark instead
   * @param bufferedEvent returns the buffered event that the earliest due action processes, if
   *     there is one. If the action fails, the event becomes a dead letter of the first step in
   *     {@code inputs}
   */
  public record TimerStep(
      StateStore store,
      List<String> inputs,
      Sink<KeyState> sink,
      Sink<KeyState> drop,
      long delayMs,
      List<StateStore> otherStores,
      long shiftMs,
      Function<KeyState, Optional<BufferedEvent>> bufferedEvent)
      implements Step {
    /** The {@code delayMs} of a step whose timers only delete state and emit no results. */
    public static final long NO_RESULTS = -1;

    public TimerStep(
        StateStore store,
        List<String> inputs,
        Sink<KeyState> sink,
        Sink<KeyState> drop,
        long delayMs) {
      this(store, inputs, sink, drop, delayMs, List.of(), 0, state -> Optional.empty());
    }

    @Override
    public String name() {
      return store.name();
    }
  }

  /** A serialized event that waits in a store. */
  @SuppressWarnings("ArrayRecordComponent")
  public record BufferedEvent(long timeMs, byte[] bytes) {}

  List<Repartition> repartitions() {
    return steps.stream()
        .filter(Repartition.class::isInstance)
        .map(Repartition.class::cast)
        .toList();
  }

  /** Returns the inputs whose events must include the message's properties. */
  List<String> inputsWithProperties() {
    boolean any = sources.values().stream().anyMatch(Source::usesProperties);
    // The retry topic, which holds resent dead letters, has no entry in sources. Its messages may
    // come from any input, so it needs properties if any input does.
    return plan.inputs().stream()
        .filter(
            it -> sources.containsKey(it) ? requireNonNull(sources.get(it)).usesProperties() : any)
        .toList();
  }

  List<TimerStep> timerSteps() {
    return steps.stream().filter(TimerStep.class::isInstance).map(TimerStep.class::cast).toList();
  }

  boolean isTable(String topic) {
    Source source = sources.get(topic);
    return source != null && source.isTable();
  }

  Map<String, Long> loadsOf(String topic) {
    Source source = sources.get(topic);
    return source == null ? Map.of() : source.loads();
  }

  boolean isPreloaded(String topic) {
    Source source = sources.get(topic);
    return source != null && source.preloaded();
  }

  /** Whether a step depends on the watermark of a topic. */
  boolean awaitsTopic(String topic) {
    for (int i = 0; i < steps.size(); i++) {
      if (steps.get(i) instanceof Repartition step && step.timed() && step.readsTopic(topic)) {
        return true;
      }
    }
    return false;
  }

  /** Whether any step depends on a watermark. */
  boolean isTimed() {
    return repartitions().stream().anyMatch(Repartition::timed);
  }

  /**
   * Whether the topology has a store of that name whose timers emit results, as those of a closing
   * window do.
   */
  boolean hasTimerResults(String name) {
    return timerSteps().stream()
        .anyMatch(it -> it.name().equals(name) && it.delayMs() != TimerStep.NO_RESULTS);
  }
}
