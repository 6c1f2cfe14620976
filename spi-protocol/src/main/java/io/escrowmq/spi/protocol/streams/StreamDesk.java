package io.escrowmq.spi.protocol.streams;

import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.stream.coordinator.TaskName;
import java.util.List;
import java.util.Optional;

/** The stream applications of one broker, for operators. Thread-safe; blocks. */
public interface StreamDesk {
  /** In the order of their names. */
  List<StreamApplication> list();

  /** Empty if this broker does not know it. */
  Optional<StreamApplication> find(String application);

  /**
   * Lets parked tasks go on, with an audit record.
   *
   * @param task as {@link TaskName} prints it; empty for all that are parked
   * @param skip true gives up the event that failed, or the messages that are missing; false tries
   *     again
   * @return the tasks that were parked; none if this broker has no such task
   */
  List<TaskName> resume(String application, String task, boolean skip);

  /**
   * Forgets state and positions together, with an audit record; results stay. Refused with {@link
   * ErrorCode#ILLEGAL_OPERATION} while an instance runs. It has to be done on every broker: until
   * then, no instance starts. It may be repeated.
   *
   * @return false if this broker does not know the application
   */
  boolean reset(String application);
}
