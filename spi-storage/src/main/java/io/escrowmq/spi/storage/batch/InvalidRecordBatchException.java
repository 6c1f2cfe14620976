package io.escrowmq.spi.storage.batch;

import java.io.Serial;

/** The bytes of a record batch violate the format. */
public final class InvalidRecordBatchException extends IllegalArgumentException {

  @Serial private static final long serialVersionUID = 1;

  InvalidRecordBatchException(String reason) {
    super("invalid record batch: " + reason);
  }

  InvalidRecordBatchException(String reason, Throwable cause) {
    super("invalid record batch: " + reason, cause);
  }
}
