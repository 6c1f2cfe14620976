package io.escrowmq.spring.boot;

import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.spring.EscrowStreams;
import io.escrowmq.streams.Task;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers gauges for each stream task of this process, and removes them with the task. The event
 * counts are gauges rather than counters, because a task keeps its totals when it moves to another
 * instance, where a counter would report the totals as new events.
 */
final class TaskMeters implements MeterBinder, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(TaskMeters.class);
  private static final long REFRESH_INTERVAL_MS = 1_000;
  private static final String SECONDS = "seconds";

  private static final List<GaugeDefinition> GAUGES =
      List.of(
          new GaugeDefinition("lag", null, "Events that the task has not processed yet", Task::lag),
          new GaugeDefinition(
              "watermark.age",
              SECONDS,
              "How far the task's event time is behind the clock",
              task -> task.watermark().map(TaskMeters::secondsSince).orElse(Double.NaN)),
          new GaugeDefinition(
              "commit.time",
              SECONDS,
              "How long the last commit on the task's broker took",
              task -> task.commitTime().toMillis() / 1e3),
          new GaugeDefinition(
              "events", null, "Events that the task has processed in total", Task::events),
          new GaugeDefinition(
              "late", null, "Processed events that arrived too late for their window", Task::late),
          new GaugeDefinition(
              "failed", null, "Processed events that failed and were given up", Task::failed),
          new GaugeDefinition(
              "parked",
              null,
              "1 while the task is parked, otherwise 0",
              task -> task.parkReason().isPresent() ? 1 : 0));

  private final EscrowStreams streams;
  private final List<RegisteredGauge> registeredGauge = new CopyOnWriteArrayList<>();
  private final ScheduledExecutorService scheduler =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("streams-meters"));
  private volatile Map<Tags, Task> tasks = Map.of();

  private record GaugeDefinition(
      String name, @Nullable String unit, String description, ToDoubleFunction<Task> value) {}

  private record RegisteredGauge(GaugeDefinition definition, MultiGauge gauges) {}

  TaskMeters(EscrowStreams streams) {
    this.streams = streams;
    Future<?> unused =
        scheduler.scheduleWithFixedDelay(
            this::refresh, REFRESH_INTERVAL_MS, REFRESH_INTERVAL_MS, TimeUnit.MILLISECONDS);
  }

  private static double secondsSince(Instant time) {
    return (System.currentTimeMillis() - (double) time.toEpochMilli()) / 1e3;
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    for (GaugeDefinition gaugeDefinition : GAUGES) {
      MultiGauge.Builder gauges =
          MultiGauge.builder("escrowmq.streams.task." + gaugeDefinition.name())
              .description(gaugeDefinition.description())
              .baseUnit(gaugeDefinition.unit());
      registeredGauge.add(new RegisteredGauge(gaugeDefinition, gauges.register(registry)));
    }
  }

  private void refresh() {
    try {
      Map<Tags, Task> now = new HashMap<>();
      streams
          .tasks()
          .forEach((topology, owned) -> owned.forEach(it -> now.put(tags(topology, it), it)));
      tasks = now;
      for (RegisteredGauge one : registeredGauge) {
        one.gauges()
            .register(
                now.keySet().stream()
                    .<MultiGauge.Row<?>>map(
                        tags -> MultiGauge.Row.of(tags, () -> value(one.definition(), tags)))
                    .toList());
      }
    } catch (RuntimeException e) {
      // Stop refreshing after any failure. Clear the gauges, because stale values would suggest
      // that the tasks are not lagging.
      log.error("Refreshing the stream metrics failed; they are no longer updated", e);
      tasks = Map.of();
      scheduler.shutdown();
    }
  }

  private static Tags tags(String topology, Task task) {
    return Tags.of("topology", topology, "task", task.name(), "broker", task.broker());
  }

  private double value(GaugeDefinition gaugeDefinition, Tags tags) {
    Task task = tasks.get(tags);
    return task == null ? Double.NaN : gaugeDefinition.value().applyAsDouble(task);
  }

  @Override
  public void close() {
    scheduler.shutdown();
  }
}
