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
  private final Collection<ActiveTask> activeTasks;
  private final CompiledTopology compiledTopology;
  private final RepartitionRouter repartitionRouter;
  private final @Nullable UpstreamWatermarks home;
  private final Map<CompiledTopology.Upstream, Long> own = new HashMap<>();

  WatermarkCalculator(
      Collection<ActiveTask> activeTasks,
      CompiledTopology compiledTopology,
      RepartitionRouter repartitionRouter,
      @Nullable UpstreamWatermarks home) {
    this.activeTasks = activeTasks;
    this.compiledTopology = compiledTopology;
    this.repartitionRouter = repartitionRouter;
    this.home = home;
  }

  /**
   * Returns the lowest watermark of all tasks that send to a step, or {@link ActiveTask#NO_TIME} if
   * it is unknown.
   */
  long reached(ActiveTask activeTask, String step, List<CompiledTopology.Upstream> upstream) {
    long time = UpstreamWatermarks.UNLIMITED;
    List<InputQueue> inputQueues = activeTask.inputsOf(step);
    for (int i = 0; i < inputQueues.size(); i++) {
      InputQueue inputQueue = inputQueues.get(i);
      inputQueue.bounds.readTo(inputQueue.position());
      UpstreamWatermarks upstreamWatermarks = inputQueue.bounds.reached;
      if (upstreamWatermarks == null) {
        return ActiveTask.NO_TIME;
      }
      boolean direct = i == 0 && repartitionRouter.isDirect(step, activeTask.name().number());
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
    for (ActiveTask activeTask : activeTasks) {
      if (activeTask.name().topic().equals(upstream.topic())) {
        long position =
            activeTask.name().isPartition()
                ? 0
                : activeTask.inputsOf(upstream.topic()).get(0).position();
        time =
            Math.min(
                time,
                requireNonNull(home)
                    .timeOf(
                        upstream,
                        activeTask.name(),
                        activeTask.current.watermarks[index],
                        position,
                        activeTask.current.activeMs));
      }
    }
    return time;
  }
}
