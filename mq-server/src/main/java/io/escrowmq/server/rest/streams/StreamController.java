package io.escrowmq.server.rest.streams;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.streams.SilentBroker;
import io.escrowmq.server.streams.StreamApplicationSnapshot;
import io.escrowmq.server.streams.StreamDetails;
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
 * Lists stream applications, resumes their stopped tasks and resets them. Each broker knows only
 * the tasks and the state that it stores; {@link StreamResponses} merges the brokers' responses.
 */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/streams")
record StreamController(BrokerResolver brokers, RestCaller caller, TimeSource time) {

  /**
   * Stream applications, sorted by name.
   *
   * @param silent the brokers that did not respond, whose tasks and state are missing from all
   *     values
   */
  record Applications(List<StreamSummary> applications, List<SilentBroker> silent) {}

  /**
   * A request to resume parked tasks, which are those that have stopped at a failing event.
   *
   * @param task a task such as {@code payments@3} or {@code @3}; absent for all tasks
   * @param skip true to skip the event if it fails again, or to skip missing messages; otherwise a
   *     task that fails is parked again
   * @param origin with {@code task}: resume the task only if it is still parked at this origin
   * @param preview true to list the affected tasks without changing anything
   * @param reason the reason, which is kept in the audit log
   */
  record Resume(
      @Nullable String task,
      @Nullable Boolean skip,
      @Nullable String origin,
      @Nullable Boolean preview,
      @Nullable String reason) {}

  /**
   * The resumed tasks.
   *
   * @param applied false for a preview
   * @param tasks the tasks; empty if none was parked
   * @param silent the brokers that did not respond, whose tasks may still be parked
   */
  record Resumed(boolean applied, List<ResumedTask> tasks, List<SilentBroker> silent) {}

  /**
   * A task that was parked.
   *
   * @param origin the message or timer at which the task had stopped; absent if the task stopped
   *     only during this request, or if its topic is no longer read
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record ResumedTask(String name, String broker, @Nullable String origin) {}

  /**
   * A request to reset an application.
   *
   * @param preview true to report the loss without changing anything
   * @param reason the reason, which is kept in the audit log
   */
  record Reset(@Nullable Boolean preview, @Nullable String reason) {}

  /**
   * The state that a reset deletes.
   *
   * @param applied false for a preview
   * @param brokers the brokers that had a part of the application
   */
  record ResetResult(boolean applied, long stateRows, long stateBytes, List<String> brokers) {}

  /**
   * Lists the stream applications and whether each keeps up. Without {@code broker}, the data of
   * all brokers is combined.
   */
  @GetMapping
  @MergedBy(StreamResponses.ListMerge.class)
  Applications list() {
    List<StreamApplicationSnapshot> snapshots =
        StreamApplicationSnapshot.all(brokers.current(), time.nowMs());
    return new Applications(
        snapshots.stream().map(StreamApplicationSnapshot::summary).toList(), List.of());
  }

  /**
   * Describes a stream application with its steps and tasks. Without {@code broker}, the data of
   * all brokers is combined.
   */
  @GetMapping("/{name}")
  @MergedBy(StreamResponses.DetailsMerge.class)
  StreamDetails show(@PathVariable String name) {
    return snapshot(name).details();
  }

  /**
   * Resumes parked tasks. Without {@code broker}, applies to all brokers. To skip an event when
   * tasks of the same name are parked on several brokers, name one broker.
   */
  @RequiresRole(Role.OPERATE)
  @PostMapping("/{name}/resume")
  @MergedBy(StreamResponses.ResumeMerge.class)
  Resumed resume(@PathVariable String name, @RequestBody Resume request) {
    StreamApplicationSnapshot snapshot = snapshot(name);
    String task = task(name, snapshot, request);
    Map<TaskName, StreamTask.Parked> parkedTasks = snapshot.parkedTasks();
    List<TaskName> tasks =
        parkedTasks.entrySet().stream()
            .filter(it -> task.isEmpty() || task.equals(it.getKey().toString()))
            .filter(
                it -> request.origin() == null || request.origin().equals(it.getValue().origin()))
            .map(Map.Entry::getKey)
            .toList();
    boolean applied = !Boolean.TRUE.equals(request.preview());
    if (applied && !tasks.isEmpty()) {
      caller.recordReason(request.reason());
      tasks = desk().resume(name, task, Boolean.TRUE.equals(request.skip()));
    }
    String broker = brokers.current().identity().name();
    return new Resumed(
        applied,
        tasks.stream()
            .map(it ->
                new ResumedTask(
                    it.toString(),
                    broker,
                    Optional.ofNullable(parkedTasks.get(it))
                        .map(StreamTask.Parked::origin)
                        .orElse(null)))
            .toList(),
        List.of());
  }

  /**
   * Returns the task's name, or an empty string for all tasks. An empty name in a request is
   * rejected, so that a mistake cannot skip events in every task.
   */
  private static String task(String name, StreamApplicationSnapshot snapshot, Resume request) {
    String task = request.task();
    if (task == null && request.origin() != null) {
      throw ApiException.invalid(
          "'origin' applies to one task, but the request names none", "Add 'task'.");
    }
    if (task != null && !snapshot.has(task)) {
      throw ApiException.notFound(
          StreamResponses.TASK_NOT_FOUND,
          "Stream application %s has no task '%s' on %s"
              .formatted(name, task, snapshot.usage().broker()),
          "Tasks have names like payments@3 and @3. List them with './mq streams show "
              + name
              + "'.");
    }
    return Objects.requireNonNullElse(task, "");
  }

  /**
   * Deletes an application's state together with its positions. Its results are kept. The request,
   * including a preview, is rejected while an instance is running or a broker does not respond.
   * With {@code broker}, only that broker's part is deleted, and no instance can start until the
   * other parts are deleted too.
   */
  @RequiresRole(Role.OPERATE)
  @PostMapping("/{name}/reset")
  @MergedBy(StreamResponses.ResetMerge.class)
  ResetResult reset(@PathVariable String name, @RequestBody Reset request) {
    StreamSummary snapshot = snapshot(name).summary();
    if (!snapshot.instances().isEmpty()) {
      throw ApiException.conflict(
          "STREAM_RUNS",
          "Stream application "
              + name
              + " is still running: "
              + String.join(", ", snapshot.instances()),
          "Stop its instances first.");
    }
    boolean applied = !Boolean.TRUE.equals(request.preview());
    caller.recordReason(request.reason());
    if (applied && !desk().reset(name)) {
      throw notFound(name);
    }
    return new ResetResult(
        applied, snapshot.stateRows(), snapshot.stateBytes(), snapshot.brokers());
  }

  private StreamApplicationSnapshot snapshot(String name) {
    return StreamApplicationSnapshot.of(brokers.current(), name, time.nowMs())
        .orElseThrow(() -> notFound(name));
  }

  private static ApiException notFound(String name) {
    return ApiException.notFound(
        StreamResponses.NOT_FOUND,
        "There is no stream application " + name,
        "List them with './mq streams list'. An application exists from its first start"
            + " until it is reset.");
  }

  private StreamDesk desk() {
    return brokers.current().operations().streamAdmin();
  }
}
