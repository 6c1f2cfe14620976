package io.escrowmq.server.streams;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.stream.coordinator.TaskName;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * All that is known of a stream application.
 *
 * @param inputs topics that it reads
 * @param missingInputs those of them that have no task, because the topic does not exist
 * @param outputs topics to which it sends
 * @param description its steps, one on each line
 * @param drawing the same in Mermaid's language
 * @param tasks those of queues, then those of partitions
 * @param silent brokers whose parts are missing from all figures
 */
public record StreamDetails(
    StreamSummary application,
    List<String> inputs,
    List<String> missingInputs,
    List<String> outputs,
    String description,
    String drawing,
    List<Share> shares,
    List<StreamTask> tasks,
    List<SilentBroker> silent) {

  private static final Comparator<StreamTask> ORDER =
      Comparator.comparing(StreamDetails::nameOf).thenComparing(StreamTask::broker);

  /**
   * What an application uses of one broker. Limits hold for each broker by itself.
   *
   * @param refusal why its last commit there was refused, and what to do; absent if it was not
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Share(
      String broker,
      long stateRows,
      long maxStateRows,
      long stateBytes,
      long maxStateBytes,
      @Nullable String refusal) {

    /** Of the limit that is nearer. */
    public long usedPercent() {
      return (long)
          (100 * Math.max((double) stateRows / maxStateRows, (double) stateBytes / maxStateBytes));
    }
  }

  /**
   * The parts of several brokers, added up.
   *
   * @param answered the brokers that have answered, be it that they do not know the application
   */
  public static StreamDetails of(
      List<StreamDetails> parts, List<String> answered, List<SilentBroker> silent) {
    Map<StreamTask, StreamTask> tasks = new TreeMap<>(ORDER);
    parts.forEach(part -> part.tasks.forEach(it -> tasks.merge(it, it, StreamTask::plus)));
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
