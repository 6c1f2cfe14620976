package io.escrowmq.tx.requests;

/**
 * The originator of a decision, for the audit record.
 *
 * @param kind the way in which the decision arrived
 * @param identity a client id, user name or rule name; not empty
 * @param reason free text, which may be empty
 */
public record DecisionMaker(Kind kind, String identity, String reason) {

  public enum Kind {
    /** The producer decided without a check-back. */
    PRODUCER,
    /** A member of the producer group answered a check-back. */
    CHECK_ANSWER,
    /** A service of the producer group answered over HTTP. */
    HTTP_CHECK,
    /** The journal table in the producer group's database gave the result. */
    SQL_CHECK,
    /** The producer group polled for its open transactions and decided. */
    PULL_CHECK,
    /** An operator, or a tool on an operator's behalf. */
    OPERATOR,
    /** The coordinator, which parks transactions. Releases before 2.0 could also roll them back. */
    POLICY
  }

  /**
   * Returns a member of the producer group as the originator.
   *
   * @param clientId empty if unknown, in which case the group's name is used
   * @param fromCheck true if the decision answers a check-back
   */
  public static DecisionMaker member(String clientId, String producerGroup, boolean fromCheck) {
    String identity = clientId.isEmpty() ? producerGroup : clientId;
    return new DecisionMaker(fromCheck ? Kind.CHECK_ANSWER : Kind.PRODUCER, identity, "");
  }

  /**
   * Whether the decision answers a check-back on behalf of the producer group that sent the half
   * message.
   */
  public boolean answersForGroup() {
    return switch (kind) {
      case CHECK_ANSWER, HTTP_CHECK, SQL_CHECK, PULL_CHECK -> true;
      case PRODUCER, OPERATOR, POLICY -> false;
    };
  }

  /** Returns an operator as the originator of a decision. */
  public static DecisionMaker operator(String user, String reason) {
    return new DecisionMaker(Kind.OPERATOR, user, reason);
  }
}
