package io.escrowmq.server.rest;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.streams.SilentBroker;
import io.escrowmq.server.streams.StreamDetails;
import io.escrowmq.server.streams.StreamPart;
import io.escrowmq.server.streams.StreamSummary;
import io.escrowmq.server.streams.StreamTask;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.streams.StreamDesk;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.stream.coordinator.TaskName;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Stream applications, and what operators do about them. Each broker answers for its own part;
 * {@link StreamResponses} merges the parts.
 */
@RestController
@Needs(Role.LOOK)
@RequestMapping("/api/v1/streams")
record StreamController(Doors doors, RestCaller caller) {

  /**
   * Stream applications, in the order of their names.
   *
   * @param silent brokers whose parts are missing from all figures
   */
  record Applications(List<StreamSummary> applications, List<SilentBroker> silent) {}

  /**
   * Which parked tasks shall go on, and how.
   *
   * @param task like {@code payments@3} or {@code @3}; absent for all
   * @param skip true gives up the event if it fails again, or the messages that are missing; else
   *     the task is parked again if it fails
   * @param origin with {@code task}: nothing is done unless it is still parked at this
   * @param preview true to change nothing and hear which tasks it would be
   * @param reason why; kept in the audit log
   */
  record Resume(
      @Nullable String task,
      @Nullable Boolean skip,
      @Nullable String origin,
      @Nullable Boolean preview,
      @Nullable String reason) {}

  /**
   * The tasks that go on.
   *
   * @param applied false for a preview
   * @param tasks none if nothing was parked
   * @param silent brokers whose tasks may still be parked
   */
  record Resumed(boolean applied, List<Freed> tasks, List<SilentBroker> silent) {}

  /**
   * A task that was parked.
   *
   * @param origin at what; absent if it was parked a moment ago, or its topic is no longer read
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Freed(String name, String broker, @Nullable String origin) {}

  /**
   * A wish to forget an application.
   *
   * @param preview true to change nothing and hear what would be lost
   * @param reason why; kept in the audit log
   */
  record Reset(@Nullable Boolean preview, @Nullable String reason) {}

  /**
   * What is lost with an application.
   *
   * @param applied false for a preview
   * @param brokers those that had a part of it
   */
  record Forgotten(boolean applied, long stateRows, long stateBytes, List<String> brokers) {}

  /**
   * Stream applications: whether each keeps up. Without {@code broker}, of all brokers together.
   */
  @GetMapping
  @MergedBy(StreamResponses.ListMerge.class)
  Applications list() {
    List<StreamPart> parts = StreamPart.all(doors.current(), TimeSource.system().nowMs());
    return new Applications(parts.stream().map(StreamPart::summary).toList(), List.of());
  }

  /**
   * A stream application with its steps and tasks. Without {@code broker}, of all brokers together.
   */
  @GetMapping("/{name}")
  @MergedBy(StreamResponses.DetailsMerge.class)
  StreamDetails show(@PathVariable String name) {
    return part(name).details();
  }

  /**
   * Lets parked tasks go on. Without {@code broker} on all brokers; but to skip with a task whose
   * name is parked on several of them, name one.
   */
  @Needs(Role.OPERATE)
  @PostMapping("/{name}/resume")
  @MergedBy(StreamResponses.ResumeMerge.class)
  Resumed resume(@PathVariable String name, @RequestBody Resume wish) {
    StreamPart part = part(name);
    String task = task(name, part, wish);
    Map<TaskName, StreamTask.Parked> stops = part.stops();
    List<TaskName> tasks =
        stops.entrySet().stream()
            .filter(it -> task.isEmpty() || task.equals(it.getKey().toString()))
            .filter(it -> wish.origin() == null || wish.origin().equals(it.getValue().origin()))
            .map(Map.Entry::getKey)
            .toList();
    boolean applied = !Boolean.TRUE.equals(wish.preview());
    if (applied && !tasks.isEmpty()) {
      caller.because(wish.reason());
      tasks = desk().resume(name, task, Boolean.TRUE.equals(wish.skip()));
    }
    String broker = doors.current().identity().name();
    return new Resumed(
        applied,
        tasks.stream()
            .map(it ->
                new Freed(
                    it.toString(),
                    broker,
                    Optional.ofNullable(stops.get(it)).map(StreamTask.Parked::origin).orElse(null)))
            .toList(),
        List.of());
  }

  /** Empty for all. An empty name in a request is a mistake, not a wish to skip everywhere. */
  private static String task(String name, StreamPart part, Resume wish) {
    String task = wish.task();
    if (task == null && wish.origin() != null) {
      throw ApiException.invalid(
          "'origin' is about one task, and the request names none", "Add 'task'.");
    }
    if (task != null && !part.has(task)) {
      throw ApiException.notFound(
          StreamResponses.TASK_NOT_FOUND,
          "Stream application %s has no task '%s' on %s"
              .formatted(name, task, part.share().broker()),
          "Tasks have names like payments@3 and @3. List them with './mq streams show "
              + name
              + "'.");
    }
    return Objects.requireNonNullElse(task, "");
  }

  /**
   * Forgets an application's state and positions together; its results stay. Refused, also as a
   * preview, while an instance runs or a broker does not answer. With {@code broker} only that
   * broker's part is forgotten, and no instance starts until the others are too.
   */
  @Needs(Role.OPERATE)
  @PostMapping("/{name}/reset")
  @MergedBy(StreamResponses.ResetMerge.class)
  Forgotten reset(@PathVariable String name, @RequestBody Reset wish) {
    StreamSummary part = part(name).summary();
    if (!part.instances().isEmpty()) {
      throw ApiException.conflict(
          "STREAM_RUNS",
          "Stream application " + name + " runs: " + String.join(", ", part.instances()),
          "Stop its instances first.");
    }
    boolean applied = !Boolean.TRUE.equals(wish.preview());
    caller.because(wish.reason());
    if (applied && !desk().reset(name)) {
      throw notFound(name);
    }
    return new Forgotten(applied, part.stateRows(), part.stateBytes(), part.brokers());
  }

  private StreamPart part(String name) {
    return StreamPart.of(doors.current(), name, TimeSource.system().nowMs())
        .orElseThrow(() -> notFound(name));
  }

  private static ApiException notFound(String name) {
    return ApiException.notFound(
        StreamResponses.NOT_FOUND,
        "There is no stream application " + name,
        "List them with './mq streams list'; one exists from its first start until it is reset.");
  }

  private StreamDesk desk() {
    return doors.current().operations().streamDesk();
  }
}
