package io.escrowmq.node;

import io.escrowmq.spi.storage.OwnCommand;
import org.jspecify.annotations.Nullable;

/** Thrown when a node fails to start. Carries a summary, the location, the reason and a remedy. */
public final class NodeStartException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String what;
  private final String where;
  private final String why;
  private final String remedy;

  /**
   * Creates an exception from a short summary without a final period; the affected directory,
   * address or setting; the reason, as far as it is known; and the remedy.
   */
  public NodeStartException(
      String what, String where, String why, String remedy, @Nullable Throwable cause) {
    super(what + ": " + where + ": " + why, cause);
    this.what = what;
    this.where = where;
    this.why = why;
    this.remedy = OwnCommand.in(remedy);
  }

  /** Creates an exception without a cause. */
  public NodeStartException(String what, String where, String why, String remedy) {
    this(what, where, why, remedy, null);
  }

  public String what() {
    return what;
  }

  public String where() {
    return where;
  }

  public String why() {
    return why;
  }

  public String remedy() {
    return remedy;
  }
}
