package io.escrowmq.protocol.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.escrowmq.codec.CompressionFormat;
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
 * A request in its wire form. It is decompressed and parsed on demand, within the memory limit of
 * its call, so that a compressed request can be handled off the event loop.
 */
final class RawGrpcRequest<Q extends Message> {

  /**
   * The supported encodings, with a gzip decompressor that does nothing. gRPC would otherwise
   * decompress a request before its size can be checked.
   */
  static final DecompressorRegistry ENCODINGS =
      DecompressorRegistry.emptyInstance()
          .with(Codec.Identity.NONE, false)
          .with(new PassThroughDecompressor(), true);

  private final Q prototype;
  private final byte[] bytes;
  private final boolean compressed;

  /** Wraps the bytes of a request of the given type. */
  RawGrpcRequest(Q prototype, byte[] bytes, boolean compressed) {
    this.prototype = prototype;
    this.bytes = bytes;
    this.compressed = compressed;
  }

  private static final class PassThroughDecompressor implements Decompressor {
    @Override
    public String getMessageEncoding() {
      return "gzip";
    }

    @Override
    public InputStream decompress(InputStream compressed) {
      return compressed;
    }
  }

  /** Returns a copy of the method descriptor that passes requests to the handler unparsed. */
  static <Q extends Message, A> MethodDescriptor<RawGrpcRequest<Q>, A> withRawRequests(
      MethodDescriptor<Q, A> method) {
    Q prototype =
        Objects.requireNonNull(
            ((PrototypeMarshaller<Q>) method.getRequestMarshaller()).getMessagePrototype());
    return method.toBuilder(new RawMarshaller<>(prototype), method.getResponseMarshaller()).build();
  }

  private record RawMarshaller<Q extends Message>(Q prototype)
      implements Marshaller<RawGrpcRequest<Q>> {
    @Override
    public InputStream stream(RawGrpcRequest<Q> request) {
      throw new UnsupportedOperationException("a server does not serialize requests");
    }

    @Override
    public RawGrpcRequest<Q> parse(InputStream stream) {
      try {
        byte[] bytes = new byte[stream.available()];
        int _ = stream.readNBytes(bytes, 0, bytes.length);
        // A stream without a known length has passed through the decompressor, so the client has
        // compressed the request. gRPC offers no other way to tell.
        return new RawGrpcRequest<>(prototype, bytes, !(stream instanceof KnownLength));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Returns whether the request is compressed, so that parsing it is too slow for an event loop.
   */
  boolean isCompressed() {
    return compressed;
  }

  /**
   * Parses the request.
   *
   * @throws CallException if the request is too large or malformed, or there is no memory
   */
  Q read(CallMemoryTracker memory) {
    memory.requireNotRefused();
    try {
      return compressed ? memory.decompressExclusively(() -> parse(memory)) : parse(memory);
    } catch (RequestSizeEstimate.ExceededException e) {
      throw CallMemoryTracker.tooLong("" + e.getMessage());
    } catch (IOException e) {
      throw new CallException(Code.BAD_REQUEST, "the request cannot be read: " + e.getMessage());
    }
  }

  private Q parse(CallMemoryTracker memory) throws IOException {
    RequestSizeEstimate size = size(memory.maxBytes());
    memory.reserve(size.objectBytes() + (compressed ? size.bytes() : 0));
    byte[] plain =
        compressed
            ? CompressionFormat.GZIP.decompress(ByteBuffer.wrap(bytes), size.bytes())
            : bytes;
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(plain).newCodedInput();
    // Avoids copying message bodies.
    in.enableAliasing(true);
    @SuppressWarnings("unchecked") // a message's parser returns the same type
    Q request = (Q) prototype.getParserForType().parseFrom(in);
    return request;
  }

  private RequestSizeEstimate size(int maxBytes) throws IOException {
    Descriptor type = prototype.getDescriptorForType();
    if (!compressed) {
      return RequestSizeEstimate.of(bytes, type);
    }
    try (InputStream plain = CompressionFormat.GZIP.open(ByteBuffer.wrap(bytes))) {
      return RequestSizeEstimate.of(plain, type, maxBytes);
    }
  }
}
