package io.escrowmq.spi.protocol.sagas;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Administration of one broker's sagas. Thread-safe; methods block unless stated otherwise. */
public interface SagaDesk {
  /** The topic that receives saga starts and step replies ({@code docs/formats/sagas.md}). */
  String TOPIC = "EMQ_SAGA";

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
   * Returns the step topics to which the broker would forward sender-supplied content of this
   * message for {@link #TOPIC}. Does not block.
   *
   * <p>Throws the same exception as a send if the message is neither a start nor a reply.
   */
  List<String> topicsOf(ByteBuffer body, int systemFlag);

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
