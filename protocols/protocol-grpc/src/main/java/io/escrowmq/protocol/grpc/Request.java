package io.escrowmq.protocol.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.escrowmq.codec.Packing;
import io.escrowmq.protocol.grpc.v2.Code;
import io.grpc.Codec;
import io.grpc.Decompressor;
import io.grpc.DecompressorRegistry;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * A request as it came. It is unpacked and read when it is asked for, by whom may take that time,
 * and within the memory of its call.
 */
final class Request<Q extends Message> {

  /**
   * For gRPC, which would unpack a request before anybody can say how much there may be of it: what
   * came packed stays so.
   */
  static final DecompressorRegistry ENCODINGS =
      DecompressorRegistry.emptyInstance()
          .with(Codec.Identity.NONE, false)
          .with(new LeftPacked(), true);

  private final Q kind;
  private final byte[] bytes;
  private final boolean packed;

  /** A request of this kind, as it came. */
  Request(Q kind, byte[] bytes, boolean packed) {
    this.kind = kind;
    this.bytes = bytes;
    this.packed = packed;
  }

  private static final class LeftPacked implements Decompressor {
    @Override
    public String getMessageEncoding() {
      return "gzip";
    }

    @Override
    public InputStream decompress(InputStream packed) {
      return packed;
    }
  }

  /** The same method, for a handler that reads its requests itself. */
  static <Q extends Message, A> MethodDescriptor<Request<Q>, A> unread(
      MethodDescriptor<Q, A> method) {
    Q kind =
        Objects.requireNonNull(
            ((PrototypeMarshaller<Q>) method.getRequestMarshaller()).getMessagePrototype());
    return method.toBuilder(new Taker<>(kind), method.getResponseMarshaller()).build();
  }

  private record Taker<Q extends Message>(Q kind) implements Marshaller<Request<Q>> {
    @Override
    public InputStream stream(Request<Q> request) {
      throw new UnsupportedOperationException("a server sends no requests");
    }

    @Override
    public Request<Q> parse(InputStream stream) {
      try {
        byte[] bytes = new byte[stream.available()];
        int _ = stream.readNBytes(bytes, 0, bytes.length);
        // gRPC tells the length of what it takes for unpacked by nothing but the bytes themselves.
        return new Request<>(kind, bytes, !(stream instanceof KnownLength));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Whether reading it takes too long for an event loop. */
  boolean isPacked() {
    return packed;
  }

  /**
   * What the client asks.
   *
   * @throws CallException if it is too long, finds no room, or is no request
   */
  Q read(CallMemory memory) {
    memory.requireNotRefused();
    try {
      return packed ? memory.unpacking(() -> parse(memory)) : parse(memory);
    } catch (RequestSize.ExceededException e) {
      throw CallMemory.tooLong("" + e.getMessage());
    } catch (IOException e) {
      throw new CallException(Code.BAD_REQUEST, "the request cannot be read: " + e.getMessage());
    }
  }

  private Q parse(CallMemory memory) throws IOException {
    RequestSize size = size(memory.mostBytes());
    memory.take(size.objectBytes() + (packed ? size.bytes() : 0));
    byte[] plain = packed ? Packing.GZIP.unpack(ByteBuffer.wrap(bytes), size.bytes()) : bytes;
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(plain).newCodedInput();
    // Bodies stay where they are.
    in.enableAliasing(true);
    @SuppressWarnings("unchecked") // a message reads its own kind
    Q request = (Q) kind.getParserForType().parseFrom(in);
    return request;
  }

  private RequestSize size(int mostBytes) throws IOException {
    Descriptor type = kind.getDescriptorForType();
    if (!packed) {
      return RequestSize.of(bytes, type);
    }
    try (InputStream plain = Packing.GZIP.open(ByteBuffer.wrap(bytes))) {
      return RequestSize.of(plain, type, mostBytes);
    }
  }
}
