package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.spi.protocol.TransactionHandle;

/**
 * Converts a transaction handle to and from the id that clients see: its two numbers in
 * hexadecimal, separated by a dash.
 */
final class TransactionIds {

  private static final char SEPARATOR = '-';
  private static final int HEX = 16;

  private TransactionIds() {}

  static String of(TransactionHandle handle) {
    return Long.toHexString(handle.queueOffset())
        + SEPARATOR
        + Long.toHexString(handle.commitLogOffset());
  }

  /**
   * Parses a transaction id.
   *
   * @throws CallException if this server cannot have issued the id
   */
  static TransactionHandle parse(String id) {
    int end = id.indexOf(SEPARATOR);
    try {
      if (end > 0) {
        return new TransactionHandle(
            Long.parseLong(id.substring(0, end), HEX), Long.parseLong(id.substring(end + 1), HEX));
      }
    } catch (NumberFormatException _) {
      // Falls through to the error below.
    }
    throw new CallException(
        Code.INVALID_TRANSACTION_ID,
        "this is not a transaction id of this server; send the id exactly as it came in the"
            + " send response or the check-back");
  }
}
