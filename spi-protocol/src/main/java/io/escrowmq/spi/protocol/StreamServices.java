package io.escrowmq.spi.protocol;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import java.util.List;

/**
 * The broker's side of {@link StreamRequests}, which documents each call. Thread-safe and blocking.
 * A request for an unknown or reset application fails with {@link ErrorCode#GROUP_NOT_FOUND}; a
 * request that violates a rule or a limit fails with {@link ErrorCode#ILLEGAL_OPERATION}.
 */
public interface StreamServices {
  /** Looks up or registers an application, and creates its group and any missing output topics. */
  Open.Answer open(Open request);

  /**
   * Handles a stream instance's heartbeat, and returns the tasks assigned to the instance. The
   * membership ends when the connection closes.
   */
  Take.Answer take(Take request, ClientConnection from);

  /** Reads events, waiting for as long as the request allows. */
  ReadEvents.Answer events(ReadEvents request);

  /** Reads committed state. */
  ReadState.Answer state(ReadState request);

  /** Commits in one atomic write. */
  Commit.Verdict commit(Commit request, ClientConnection from);

  /**
   * Returns the topics that the application reads or has read, on which permissions are checked.
   * Empty for an unknown application. Served from memory.
   */
  List<String> inputs(String application);

  /**
   * Returns the topics to which the application's stored topology sends, on which permissions are
   * checked. Empty for an unknown application. Served from memory.
   */
  default List<String> outputs(String application) {
    return List.of();
  }

  /**
   * Whether the application may write its topic for late events without a permission, because the
   * broker has created that topic for the application, or will create it. Served from memory.
   */
  default boolean ownsLateTopic(String application) {
    return false;
  }
}
