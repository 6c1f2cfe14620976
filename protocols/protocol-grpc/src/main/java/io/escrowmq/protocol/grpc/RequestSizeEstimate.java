package io.escrowmq.protocol.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * The memory that a request will need, estimated without parsing it, because two bytes on the wire
 * can expand to an object of a hundred bytes.
 *
 * @param bytes the size of the decompressed request
 * @param values the number of fields present, including those of nested messages
 */
record RequestSizeEstimate(int bytes, int values) {

  /**
   * The maximum number of fields in a request: enough for the largest batch, with 64 fields per
   * message.
   */
  static final int MAX_VALUES = 4096 * 64;

  /** The estimated heap that one parsed field takes; measurements range from 40 to 150 bytes. */
  private static final int VALUE_BYTES = 128;

  /** Signals that a request exceeds a limit, which the exception's message describes. */
  static final class ExceededException extends IOException {
    private static final long serialVersionUID = 1L;

    ExceededException(String limit) {
      super(limit);
    }
  }

  /** Returns the estimated heap of the parsed objects, in addition to the request's own bytes. */
  long objectBytes() {
    return (long) values * VALUE_BYTES;
  }

  /**
   * Scans a request.
   *
   * @throws ExceededException if the request has too many values
   * @throws IOException if the request is malformed
   */
  static RequestSizeEstimate of(byte[] plain, Descriptor type) throws IOException {
    return new RequestSizeEstimate(
        plain.length, count(CodedInputStream.newInstance(plain), type, 0));
  }

  /**
   * Scans a request while it is decompressed, and stops at the size limit.
   *
   * @throws ExceededException if the request has too many bytes or values
   * @throws IOException if the request is malformed
   */
  static RequestSizeEstimate of(InputStream plain, Descriptor type, int maxBytes)
      throws IOException {
    LimitedInputStream limitedInputStream = new LimitedInputStream(plain, maxBytes);
    CodedInputStream in = CodedInputStream.newInstance(limitedInputStream);
    int values = count(in, type, 0);
    return new RequestSizeEstimate(Math.toIntExact(limitedInputStream.count), values);
  }

  private static int count(CodedInputStream in, Descriptor type, int before) throws IOException {
    int values = before;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      values++;
      if (values > MAX_VALUES) {
        throw new ExceededException(MAX_VALUES + " values");
      }
      switch (WireFormat.getTagWireType(tag)) {
        case WireFormat.WIRETYPE_LENGTH_DELIMITED -> {
          int length = in.readRawVarint32();
          FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
          if (field != null && field.getJavaType() == JavaType.MESSAGE) {
            int outside = in.pushLimit(length);
            values = count(in, field.getMessageType(), values);
            in.popLimit(outside);
          } else {
            in.skipRawBytes(length);
          }
        }
        case WireFormat.WIRETYPE_START_GROUP, WireFormat.WIRETYPE_END_GROUP ->
            throw new InvalidProtocolBufferException(
                "protobuf groups are not used in this protocol");
        default -> {
          boolean _ = in.skipField(tag);
        }
      }
    }
    return values;
  }

  /** A stream that fails once more than a given number of bytes is read. */
  private static final class LimitedInputStream extends FilterInputStream {
    private static final int BUFFER_BYTES = 8 * 1024;

    private final int maxBytes;
    private final byte[] skipped = new byte[BUFFER_BYTES];
    private long count;

    LimitedInputStream(InputStream in, int maxBytes) {
      super(in);
      this.maxBytes = maxBytes;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      int read = in.read(into, offset, length);
      count += Math.max(0, read);
      if (count > maxBytes) {
        throw new ExceededException(CallMemoryTracker.bytes(maxBytes));
      }
      return read;
    }

    @Override
    public long skip(long length) throws IOException {
      return Math.max(0, read(skipped, 0, (int) Math.min(length, BUFFER_BYTES)));
    }
  }
}
