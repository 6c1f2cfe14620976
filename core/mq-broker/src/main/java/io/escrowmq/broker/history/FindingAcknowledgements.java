package io.escrowmq.broker.history;

import java.util.Optional;

/**
 * The operators' acknowledgements of one broker's findings about the past. Blocking and
 * thread-safe.
 */
public interface FindingAcknowledgements {

  /**
   * A finding as an operator has seen it.
   *
   * @param id the finding's id in the overview
   * @param subject the affected group, topic or other subject; may be empty
   * @param topic the affected topic of a group; may be empty
   * @param count the number of affected items; 0 if the finding has no count
   * @param mark a text that a further occurrence changes; may be empty
   * @param seenAtMs the time of the inspection, in milliseconds since the epoch
   */
  record SeenFinding(
      String id,
      String code,
      String subject,
      String topic,
      long count,
      String mark,
      long seenAtMs) {}

  /**
   * An operator's statement that a finding needs no more attention.
   *
   * @param mark the mark of the {@link SeenFinding}
   * @param seenAtMs the time of the {@link SeenFinding}
   * @param atMs in milliseconds since the epoch
   * @param user empty if the server does not authenticate users
   */
  record Acknowledgement(String mark, long seenAtMs, long atMs, String user, String note) {}

  /** Returns the latest acknowledgement of a finding. */
  Optional<Acknowledgement> find(String id);

  /** Records and audits an acknowledgement by the current author, whose reason is the note. */
  void acknowledge(SeenFinding finding);
}
