package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.Node;
import io.escrowmq.spi.storage.TimeSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a member writes a checkpoint, from the bytes applied and the time elapsed. The
 * number of Raft entries is not used, because it says nothing about disk use. Used only by the
 * member's maintenance thread.
 */
final class CheckpointScheduler {

  private static final Logger log = LoggerFactory.getLogger(CheckpointScheduler.class);

  private final GroupSettings settings;
  private final Node node;
  private final TimeSource clock;
  private volatile boolean writing;
  private long checkpointedBytes;
  private long checkpointNanos;

  CheckpointScheduler(GroupSettings settings, Node node, TimeSource clock) {
    this.settings = settings;
    this.node = node;
    this.clock = clock;
    this.checkpointNanos = clock.nanos();
  }

  /**
   * Starts a checkpoint if one is due, without waiting for it. {@code appliedBytes} is the total
   * size of the entries applied since the member was opened.
   */
  void writeIfDue(long appliedBytes) {
    long bytes = appliedBytes - checkpointedBytes;
    GroupSettings.Timing timing = settings.timing();
    boolean late = clock.nanos() - checkpointNanos > timing.checkpointInterval().toNanos();
    if (!writing && (bytes >= timing.checkpointBytes() || (late && bytes > 0))) {
      writing = true;
      checkpointedBytes += bytes;
      checkpointNanos = clock.nanos();
      node.snapshot(status -> {
        writing = false;
        if (!status.isOk()) {
          log.info("{} failed to write a checkpoint: {}", settings.group(), status.getErrorMsg());
        }
      });
    }
  }
}
