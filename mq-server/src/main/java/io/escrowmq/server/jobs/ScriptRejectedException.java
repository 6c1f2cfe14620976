package io.escrowmq.server.jobs;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.job.protocol.PlannerResponse;
import io.escrowmq.spi.storage.OwnCommand;

/**
 * Thrown when an SQL script does not compile. The message has the line and column, if they are
 * known.
 */
public final class ScriptRejectedException extends HttpProblemException {
  private static final long serialVersionUID = 1L;

  ScriptRejectedException(PlannerResponse.Rejected cause) {
    super(
        400,
        "INVALID_SCRIPT",
        OwnCommand.in(
            (cause.line() > 0 ? "line " + cause.line() + ", column " + cause.column() + ": " : "")
                + cause.reason()),
        "docs/reference/sql-reference.md describes the language.");
  }
}
