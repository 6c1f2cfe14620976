package io.escrowmq.benchmarks.scaleout;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Waits for a period in which no shard changes its server. A new cluster hands its shards to their
 * preferred leaders for some minutes, and each handover pauses the senders.
 */
final class SteadyPeriod {

  /** Lets the queues of the links fill, and the clients find a shard's new server. */
  private static final Duration SETTLING_TIME = Duration.ofSeconds(4);

  private static final Duration TIMEOUT = Duration.ofMinutes(8);

  private SteadyPeriod() {}

  /**
   * Returns at the end of the first steady period.
   *
   * @param begin starts a measurement; called again after each handover
   * @return the result of the last call of {@code begin}
   */
  static <T> T await(ClusterProcesses processes, Duration length, ServerPoller.Probe<T> begin)
      throws IOException, InterruptedException {
    return ServerPoller.poll(TIMEOUT, () -> attempt(processes, length, begin), Optional::isPresent)
        .orElseThrow(() ->
            new IllegalStateException(
                "the shards kept changing their servers for %s minutes; is the machine overloaded?"
                    .formatted(TIMEOUT.toMinutes())));
  }

  private static <T> Optional<T> attempt(
      ClusterProcesses processes, Duration length, ServerPoller.Probe<T> begin)
      throws IOException, InterruptedException {
    List<String> servers = processes.serversOfShards();
    if (servers.contains("") || !stays(processes, servers, SETTLING_TIME)) {
      return Optional.empty();
    }
    T begun = begin.read();
    return stays(processes, servers, length) ? Optional.of(begun) : Optional.empty();
  }

  private static boolean stays(ClusterProcesses processes, List<String> servers, Duration length)
      throws IOException, InterruptedException {
    return servers.equals(
        ServerPoller.poll(length, processes::serversOfShards, now -> !now.equals(servers)));
  }
}
