package io.escrowmq.server.overview;

import io.escrowmq.server.overview.Finding.Code;

/** A problem that the report of an outbox's relay shows. */
public enum OutboxProblem {
  OUTBOX_SILENT(Code.OUTBOX_NOT_SENDING),
  OUTBOX_BEHIND(Code.OUTBOX_NOT_SENDING),
  OUTBOX_REJECTED(Code.OUTBOX_REJECTED),
  OUTBOX_NOT_KEEPING(Code.OUTBOX_NOT_KEEPING);

  private final Code code;

  OutboxProblem(Code code) {
    this.code = code;
  }

  Code code() {
    return code;
  }
}
