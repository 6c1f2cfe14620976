package io.escrowmq.links.protocol;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.List;

/**
 * One end of a link: a local or remote broker that acts as the source or the receiver for one other
 * site. Calls block, and fail with a {@code BrokerException}.
 */
public interface LinkEndpoint {

  /** The error code after which the caller must open a new session. */
  ErrorCode STALE_SESSION = ErrorCode.SUBSCRIPTION_NOT_LATEST;

  /** Returns the receiver's positions, and invalidates the session ids that were offered before. */
  PositionsRequest.Response positions(PositionsRequest request);

  /** Compares the receiver's positions with the source's queues. */
  SourceDescription describe(DescribeRequest request);

  /** Starts a session at the receiver, fences earlier sessions, and returns the positions. */
  List<LinkPosition> open(OpenRequest request);

  /** Acknowledges positions at the source, and returns the messages that follow. */
  LinkBatch read(ReadRequest request);

  /** Looks for messages that the receiver has already stored. Needs no session. */
  FindRequest.Response find(FindRequest request);

  /** Stores messages and positions in one atomic write at the receiver. */
  List<StoreRequest.Progress> store(StoreRequest request);

  /** Returns the exception that ends a session. */
  static BrokerException staleSession(String reason) {
    return new BrokerException(STALE_SESSION, reason, "The link opens a new session.");
  }

  /** Restores the thread's interrupt status, and returns the error of the interrupted request. */
  static BrokerException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return new BrokerException(
        ErrorCode.NOT_SERVING, "the link request was interrupted", "Retry the request.", cause);
  }
}
