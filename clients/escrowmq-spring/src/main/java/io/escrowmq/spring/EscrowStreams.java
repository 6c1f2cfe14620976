package io.escrowmq.spring;

import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Task;
import io.escrowmq.streams.Topology;
import java.util.List;
import java.util.Map;
import org.springframework.context.SmartLifecycle;

/**
 * Runs the application's {@link Topology} beans over the connections of the application's {@code
 * Outbox}. As a lifecycle bean, it starts just before the listeners and stops just after them.
 * Thread-safe.
 *
 * <pre>{@code
 * long home = streams.of("page-counts").get(counts, "/home").orElse(0L);
 * }</pre>
 */
public interface EscrowStreams extends SmartLifecycle {

  /**
   * Returns the instance of a topology, for reading its tables. It may be obtained and kept before
   * the topology runs; until then its methods throw {@link IllegalStateException}. Closing the
   * instance has no effect, because the topology stops with the application.
   *
   * @param application the name that was passed to {@link Topology#of}
   */
  Streams of(String application);

  /** Returns the tasks of this process, by the name of their running topology. */
  Map<String, List<Task>> tasks();

  /**
   * Returns the problems that stall topologies, and the parked tasks, one line each; empty if all
   * are healthy.
   */
  List<String> problems();
}
