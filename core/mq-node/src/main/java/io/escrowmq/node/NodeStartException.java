package io.escrowmq.node;

import io.escrowmq.spi.storage.OwnCommand;
import org.jspecify.annotations.Nullable;

/** A node did not start: what happened, where, why, and what to do next. */
public final class NodeStartException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String what;
  private final String where;
  private final String why;
  private final String remedy;

  /**
   * Says what could not be done, a short sentence without full stop; the directory, address or
   * setting concerned; the reason, as far as it is known; and what to do next.
   */
  public NodeStartException(
      String what, String where, String why, String remedy, @Nullable Throwable cause) {
    super(what + ": " + where + ": " + why, cause);
    this.what = what;
    this.where = where;
    this.why = why;
    this.remedy = OwnCommand.in(remedy);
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
