package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How far time has come for the partitions of a lane. What a broker said of its tasks counts once
 * the queue has been read as far as it then reached; what the lane's own tasks have reached counts
 * at once where their events go in memory. For one step of one cycle.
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

  /** The lowest of all that send to a step; {@link Task#NO_TIME} if that is not known. */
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
    // No task at all: the topics do not exist yet.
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
