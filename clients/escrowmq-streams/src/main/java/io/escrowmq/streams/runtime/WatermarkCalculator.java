package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Computes the watermarks of a task runner's partitions. The watermarks that a broker reported for
 * its tasks apply once the queue has been consumed up to the end offset in the same response. The
 * watermarks of the runner's own tasks apply immediately where their events are passed in memory.
 * An instance serves one step of one batch.
 */
final class WatermarkCalculator {
  private final Collection<ActiveTask> tasks;
  private final CompiledTopology compiledTopology;
  private final RepartitionRouter repartitionRouter;
  private final @Nullable UpstreamWatermarks home;
  private final Map<CompiledTopology.Upstream, Long> own = new HashMap<>();

  WatermarkCalculator(
      Collection<ActiveTask> tasks,
      CompiledTopology compiledTopology,
      RepartitionRouter repartitionRouter,
      @Nullable UpstreamWatermarks home) {
    this.tasks = tasks;
    this.compiledTopology = compiledTopology;
    this.repartitionRouter = repartitionRouter;
    this.home = home;
  }

  /**
   * Returns the lowest watermark of all tasks that send to a step, or {@link ActiveTask#NO_TIME} if
   * it is unknown.
   */
  long reached(ActiveTask task, String step, List<CompiledTopology.Upstream> upstream) {
    long time = UpstreamWatermarks.UNLIMITED;
    List<InputQueue> inputQueues = task.inputsOf(step);
    for (int i = 0; i < inputQueues.size(); i++) {
      InputQueue inputQueue = inputQueues.get(i);
      inputQueue.bounds.readTo(inputQueue.position());
      UpstreamWatermarks upstreamWatermarks = inputQueue.bounds.reached;
      if (upstreamWatermarks == null) {
        return ActiveTask.NO_TIME;
      }
      boolean direct = i == 0 && repartitionRouter.isDirect(step, task.name().number());
      for (CompiledTopology.Upstream one : upstream) {
        UpstreamWatermarks.Lowest reported = upstreamWatermarks.lowest(one);
        time =
            Math.min(
                time,
                direct
                    ? Math.min(reported.ofOthers(), own.computeIfAbsent(one, this::ofOwn))
                    : reported.ofAll());
      }
    }
    // There are no upstream tasks, because the topics do not exist yet.
    return time == UpstreamWatermarks.UNLIMITED ? ActiveTask.NO_TIME : time;
  }

  private long ofOwn(CompiledTopology.Upstream upstream) {
    int index = compiledTopology.watermarks().indexOf(upstream.watermark());
    long time = UpstreamWatermarks.UNLIMITED;
    for (ActiveTask task : tasks) {
      if (task.name().topic().equals(upstream.topic())) {
        long position =
            task.name().isPartition() ? 0 : task.inputsOf(upstream.topic()).get(0).position();
        time =
            Math.min(
                time,
                requireNonNull(home)
                    .timeOf(
                        upstream,
                        task.name(),
                        task.current.watermarks[index],
                        position,
                        task.current.activeMs));
      }
    }
    return time;
  }
}
