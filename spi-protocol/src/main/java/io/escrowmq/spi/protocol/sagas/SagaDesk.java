package io.escrowmq.spi.protocol.sagas;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The sagas of one broker. Thread-safe; blocks, unless a method says otherwise. */
public interface SagaDesk {
  /** Takes starts and answers ({@code docs/formats/sagas.md}). */
  String TOPIC = "EMQ_SAGA";

  /** Most sagas on a page. */
  int MAX_LIMIT = 1_000;

  /**
   * By status, in the order of its constants. Open sagas come oldest first, ended ones newest
   * first.
   */
  Page list(Query query);

  /** A saga with its steps, as long as it is kept. */
  Optional<SagaDetails> find(String id);

  /**
   * Does what an operator wants, with an audit record. Where the four-eyes rule is on and the wish
   * decides something, proposes or confirms it.
   *
   * @param operator who; 1 to 128 characters
   * @param reason why; 1 to 500 characters
   */
  Verdict steer(String id, SagaWish wish, String operator, String reason);

  /**
   * The topics to which a message for {@link #TOPIC} has the broker send what its sender chose.
   * Does not block.
   *
   * <p>Throws as sending does if it is neither a start nor an answer
   */
  List<String> topicsOf(ByteBuffer body, int systemFlag);

  /**
   * Which sagas are wanted.
   *
   * @param saga their name; empty for all
   * @param key empty for all
   * @param limit 1 to {@link #MAX_LIMIT}
   * @param cursor of the page before
   */
  record Query(
      Set<SagaStatus> statuses, String saga, String key, int limit, Optional<String> cursor) {}

  /**
   * Some sagas.
   *
   * @param cursor where to go on; empty at the end. A page that has one may have no entries
   */
  record Page(List<SagaEntry> entries, Optional<String> cursor) {}

  /** What came of a wish. */
  sealed interface Verdict {
    /** It is done. */
    record Applied(SagaStatus status) implements Verdict {}

    /** A second operator has to want the same. */
    record Proposed(SagaDetails.Proposal proposal) implements Verdict {}

    /** It does not go with how the saga is; nothing was done. */
    record Refused(String why, String remedy) implements Verdict {}

    /** There is no such saga. */
    record NotFound() implements Verdict {}
  }
}
