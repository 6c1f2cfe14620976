package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Computes the watermarks of a task runner's partitions. The watermarks that a broker reported for its tasks apply once the queue has been consumed up to the end offset in the same response. The watermarks of the runner's own tasks apply immediately where their events are passed in memory. An instance serves one step of one batch.
 */
final class Watermarks {
  private final Collection<Task> tasks;
  private final Program program;
  private final Routing routing;
  private final @Nullable News home;
  private final Map<Program.Upstream, Long> own = new HashMap<>();

  Watermarks(Collection<Task> tasks, Program program, Routing routing, @Nullable News home) {
    this.tasks = tasks;
    this.program = program;
    this.routing = routing;
    this.home = home;
  }

  /**
   * Returns the lowest watermark of all tasks that send to a step, or {@link Task#NO_TIME} if it is unknown.
   */
  long reached(Task task, String step, List<Program.Upstream> upstream) {
    long time = News.UNLIMITED;
    List<Input> inputs = task.inputsOf(step);
    for (int i = 0; i < inputs.size(); i++) {
      Input input = inputs.get(i);
      input.bounds.readTo(input.position());
      News news = input.bounds.reached;
      if (news == null) {
        return Task.NO_TIME;
      }
      boolean direct = i == 0 && routing.isDirect(step, task.name().number());
      for (Program.Upstream one : upstream) {
        News.Lowest told = news.lowest(one);
        time =
            Math.min(
                time,
                direct
                    ? Math.min(told.ofOthers(), own.computeIfAbsent(one, this::ofOwn))
                    : told.ofAll());
      }
    }
    // There are no upstream tasks, because the topics do not exist yet.
    return time == News.UNLIMITED ? Task.NO_TIME : time;
  }

  private long ofOwn(Program.Upstream upstream) {
    int index = program.watermarks().indexOf(upstream.watermark());
    long time = News.UNLIMITED;
    for (Task task : tasks) {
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
                        task.now.watermarks[index],
                        position,
                        task.now.activeMs));
      }
    }
    return time;
  }
}
