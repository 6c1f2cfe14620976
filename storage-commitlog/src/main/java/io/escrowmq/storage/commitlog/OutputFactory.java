package io.escrowmq.storage.commitlog;

import io.escrowmq.storage.commitlog.log.FrameRingBuffer;
import io.escrowmq.storage.commitlog.log.LogDevice;
import io.escrowmq.storage.commitlog.log.LogOutput;

/** Creates the output that receives an engine's frames. */
@FunctionalInterface
public interface OutputFactory {

  /**
   * Returns a running output.
   *
   * @param frameRingBuffer holds most frames; the output releases their space once it has written
   *     or copied them
   * @param device the engine's local log
   * @param groupBytes the maximum number of bytes in one group
   * @param wakeEngine wakes the engine thread
   */
  LogOutput open(
      FrameRingBuffer<?> frameRingBuffer, LogDevice device, int groupBytes, Runnable wakeEngine);
}
