package io.escrowmq.server.streams;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.stream.coordinator.TaskName;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The details of a stream application.
 *
 * @param inputs the topics that the application reads
 * @param missingInputs the inputs that have no task because the topic does not exist
 * @param outputs the topics to which the application sends
 * @param description the application's steps, one per line
 * @param drawing the steps as a Mermaid diagram
 * @param tasks the tasks that read input queues, then the tasks that process repartitioned keys
 * @param silent the brokers that did not respond, whose tasks and state are missing from all values
 */
public record StreamDetails(
    StreamSummary application,
    List<String> inputs,
    List<String> missingInputs,
    List<String> outputs,
    String description,
    String drawing,
    List<BrokerUsage> shares,
    List<StreamTask> tasks,
    List<SilentBroker> silent) {

  private static final Comparator<StreamTask> ORDER =
      Comparator.comparing(StreamDetails::nameOf).thenComparing(StreamTask::broker);

  /**
   * The size of an application's state on one broker, and the application's problems there. The
   * limits apply to each broker separately.
   *
   * @param refusal the reason why the application's last commit on this broker was rejected, and
   *     the remedy; absent if it was accepted
   * @param stall the reason why the watermark does not advance, and the remedy; absent if it
   *     advances
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record BrokerUsage(
      String broker,
      long stateRows,
      long maxStateRows,
      long stateBytes,
      long maxStateBytes,
      @Nullable String refusal,
      @Nullable String stall) {

    /** Returns the used percentage of the row limit or the byte limit, whichever is higher. */
    public long usedPercent() {
      return (long)
          (100 * Math.max((double) stateRows / maxStateRows, (double) stateBytes / maxStateBytes));
    }
  }

  /**
   * Combines the details that several brokers report for one application.
   *
   * @param answered the brokers that responded, including those that do not know the application
   */
  public static StreamDetails of(
      List<StreamDetails> parts, List<String> answered, List<SilentBroker> silent) {
    Map<StreamTask, StreamTask> tasks = new TreeMap<>(ORDER);
    parts.forEach(part -> part.tasks.forEach(it -> tasks.merge(it, it, StreamTask::merge)));
    StreamDetails first = parts.getFirst();
    return new StreamDetails(
        StreamSummary.of(parts.stream().map(StreamDetails::application).toList(), answered),
        first.inputs,
        first.missingInputs.stream()
            .filter(topic ->
                silent.isEmpty() && parts.stream().allMatch(it -> it.missingInputs.contains(topic)))
            .toList(),
        first.outputs,
        first.description,
        first.drawing,
        parts.stream().flatMap(it -> it.shares.stream()).toList(),
        List.copyOf(tasks.values()),
        silent);
  }

  private static TaskName nameOf(StreamTask task) {
    int at = task.name().lastIndexOf('@');
    return new TaskName(
        task.name().substring(0, at), Integer.parseInt(task.name().substring(at + 1)));
  }
}
