package io.escrowmq.spi.protocol.streams;

import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Internal;
import io.escrowmq.stream.coordinator.TaskName;
import java.util.List;
import java.util.Optional;

/**
 * The admin service for one broker's stream applications: status, resuming failed tasks, and reset.
 * Thread-safe and blocking.
 */
@Internal
public interface StreamDesk {
  /** Lists the applications in name order. */
  List<StreamApplication> list();

  /** Returns an application, or empty if this broker does not know the application. */
  Optional<StreamApplication> find(String application);

  /**
   * Resumes parked tasks, with an audit record.
   *
   * @param task a task in the string form of {@link TaskName}; empty for all parked tasks
   * @param skip true to skip the failed event or the missing messages; false to retry
   * @return the tasks that were parked; empty if this broker has no such task
   */
  List<TaskName> resume(String application, String task, boolean skip);

  /**
   * Deletes an application's state and positions together, with an audit record; the output is
   * kept. Rejected with {@link ErrorCode#ILLEGAL_OPERATION} while an instance is running. No
   * instance starts until the reset has been done on every broker. May be repeated.
   *
   * @return false if this broker does not know the application
   */
  boolean reset(String application);
}
