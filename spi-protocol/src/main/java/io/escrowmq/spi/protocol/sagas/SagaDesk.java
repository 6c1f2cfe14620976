package io.escrowmq.spi.protocol.sagas;

import io.escrowmq.spi.storage.Message;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The admin service for one broker's sagas: queries and operator actions. Thread-safe; methods
 * block unless stated otherwise.
 */
public interface SagaDesk {
  /**
   * The topic that receives saga starts, cancellations and step replies ({@code
   * docs/internals/formats/sagas.md}).
   */
  String TOPIC = "EMQ_SAGA";

  /**
   * The property of a cancellation that has its sender's address, and then each login whose
   * permissions apply, on lines of their own. The permission check replaces a client's value.
   */
  String SENDER_PROPERTY = "EMQ_SAGA_SENDER";

  /** The maximum number of sagas per page. */
  int MAX_LIMIT = 1_000;

  /**
   * Lists sagas by status, in the order of the status constants. Open sagas are listed oldest
   * first, and finished sagas newest first.
   */
  Page list(Query query);

  /** Returns a saga with its steps, if the saga is still retained. */
  Optional<SagaDetails> find(String id);

  /**
   * Applies an operator's action, with an audit record. Under the four-eyes rule, an action that
   * affects the saga's outcome is first recorded as a proposal, and is applied when a second
   * operator requests the same action.
   *
   * @param operator the operator's name; 1 to 128 characters
   * @param reason the operator's reason; 1 to 500 characters
   */
  Verdict steer(String id, SagaWish action, String operator, String reason);

  /**
   * Returns the step topics to which the broker would forward parts of this message if the message
   * were sent to {@link #TOPIC}. Does not block.
   *
   * <p>Throws the same exception as a send if the message is neither a saga start nor a step's
   * reply.
   */
  List<String> topicsOf(ByteBuffer body, int systemFlag);

  /**
   * Returns the topic of the command that a message to {@link #TOPIC} replies to; empty for a saga
   * start, and if this broker does not have the saga. Blocks.
   */
  default Optional<String> commandTopicOf(Message reply) {
    return Optional.empty();
  }

  /**
   * Returns a matching saga that has a command in the topic, stored at or after the time. Reads
   * only the last message of a queue that does not end with a command.
   */
  default Optional<SagaEntry> findByCommand(
      String topic, long sinceMs, Predicate<SagaEntry> filter) {
    return Optional.empty();
  }

  /** Returns the step names for which several services have recently replied. Does not block. */
  default List<SharedStep> sharedSteps() {
    return List.of();
  }

  /**
   * Returns the state of a saga for an application that may start the saga; empty if this broker
   * has no such saga.
   *
   * @param wait how long to wait for the saga to start and end; at most 20 s are used
   */
  default Optional<Report> report(String saga, String key, Duration wait) {
    throw new UnsupportedOperationException("this server does not report sagas to applications");
  }

  /**
   * Cancels a saga for an application that may start the saga. The result is durable, and the call
   * may be repeated.
   *
   * @param reason 1 to 500 characters
   */
  default Cancellation cancel(String saga, String key, String reason) {
    throw new UnsupportedOperationException("this server does not let applications cancel sagas");
  }

  /**
   * A step name that several services use, each with its own database.
   *
   * @param services the names of the services, sorted
   */
  record SharedStep(String step, List<String> services) {}

  /**
   * The state of a saga.
   *
   * @param json the state as applications receive it ({@code docs/internals/formats/sagas.md})
   */
  record Report(SagaEntry entry, String json) {}

  /** The result of {@link #cancel}. The names are sent to applications, and must not change. */
  enum Cancellation {
    /** The saga's steps will be undone, or have been undone. */
    ACCEPTED,
    /**
     * The command of the pivot, the step that cannot be undone, has been sent. The saga will be
     * undone unless the pivot has already taken effect.
     */
    UNDECIDED,
    /** The saga can no longer be cancelled: it will complete, or has completed. */
    TOO_LATE,
    /** This broker has no such saga. */
    NOT_FOUND
  }

  /**
   * A query for sagas.
   *
   * @param saga the saga name; empty for all
   * @param key empty for all
   * @param limit 1 to {@link #MAX_LIMIT}
   * @param cursor the cursor of the previous page
   */
  record Query(
      Set<SagaStatus> statuses, String saga, String key, int limit, Optional<String> cursor) {}

  /**
   * A page of sagas.
   *
   * @param cursor the cursor for the next page; empty at the end. A page with a cursor may have no
   *     entries
   */
  record Page(List<SagaEntry> entries, Optional<String> cursor) {}

  /** The result of an operator's action. */
  sealed interface Verdict {
    /** The action was applied. */
    record Applied(SagaStatus status) implements Verdict {}

    /** A second operator must request the same action. */
    record Proposed(SagaDetails.Proposal proposal) implements Verdict {}

    /** The action does not fit the saga's state; nothing changed. */
    record Refused(String why, String remedy) implements Verdict {}

    /** There is no such saga. */
    record NotFound() implements Verdict {}
  }
}
