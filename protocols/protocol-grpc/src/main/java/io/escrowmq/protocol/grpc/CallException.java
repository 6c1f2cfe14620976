package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.v2.Code;

/** A call that the gRPC layer itself rejects, with the status code. */
final class CallException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Code code;

  CallException(Code code, String message) {
    super(message);
    this.code = code;
  }

  Code code() {
    return code;
  }
}
