package io.escrowmq.spi.protocol;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import java.util.List;

/**
 * The broker's side of {@link StreamRequests}, which says what each call is for. Thread-safe;
 * blocks. An application that is unknown or was reset is refused with {@link
 * ErrorCode#GROUP_NOT_FOUND}, what goes against a rule or a limit with {@link
 * ErrorCode#ILLEGAL_OPERATION}.
 */
public interface StreamServices {
  /**
   * Looks at an application, or makes it known; creates its group, and outputs that are missing.
   */
  Open.Answer open(Open request);

  /** The member is gone when its connection is. */
  Take.Answer take(Take request, ClientConnection from);

  /** Waits as long as the request allows. */
  ReadEvents.Answer events(ReadEvents request);

  /** What was committed. */
  ReadState.Answer state(ReadState request);

  /** One atomic write. */
  Commit.Verdict commit(Commit request, ClientConnection from);

  /**
   * The topics that the application reads or has read, on which rights depend; none if it is
   * unknown. From memory.
   */
  List<String> inputs(String application);
}
