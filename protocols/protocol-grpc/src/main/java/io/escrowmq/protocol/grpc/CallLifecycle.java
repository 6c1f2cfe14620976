package io.escrowmq.protocol.grpc;

import com.google.protobuf.Message;
import io.escrowmq.protocol.net.StageFailures;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Starts and ends the calls of one method. The client always receives a response of the method's
 * type with a status; gRPC's own status is reserved for transport errors. Thread-safe.
 */
final class CallLifecycle<Q extends Message, A extends Message> {

  private final MethodDescriptor<Q, A> method;
  private final GrpcAuthenticator grpcAuthenticator;
  private final TrafficMetrics traffic;
  private final A prototype;

  CallLifecycle(
      MethodDescriptor<Q, A> method, GrpcAuthenticator grpcAuthenticator, TrafficMetrics traffic) {
    this.method = method;
    this.grpcAuthenticator = grpcAuthenticator;
    this.traffic = traffic;
    this.prototype =
        Objects.requireNonNull(
            ((PrototypeMarshaller<A>) method.getResponseMarshaller()).getMessagePrototype());
  }

  /** Returns the caller; empty if the call was rejected because the caller cannot be identified. */
  Optional<GrpcCaller> begin(ServerCall<RawGrpcRequest<Q>, A> call, Metadata headers) {
    traffic.count(TrafficMetric.CALLS_TOTAL);
    try {
      return Optional.of(grpcAuthenticator.caller(call, headers));
    } catch (CallException e) {
      // Rejects before reading the request, so an unauthenticated client uses no memory.
      finish(call, CallMemoryTracker.current(), refusal(e));
      return Optional.empty();
    }
  }

  /** Counts a rejection, and converts it to the method's response type. */
  A refusal(@Nullable Throwable reason) {
    traffic.count(TrafficMetric.CALLS_REFUSED_TOTAL);
    return statusResponse(
        GrpcStatuses.of(method.getFullMethodName(), StageFailures.causeOf(reason)));
  }

  /**
   * Returns a response that contains only the field {@code status}, which every response type has.
   */
  @SuppressWarnings("unchecked") // a message's builder builds the same type
  A statusResponse(io.escrowmq.protocol.grpc.v2.Status status) {
    return (A)
        prototype
            .newBuilderForType()
            .setField(prototype.getDescriptorForType().findFieldByName("status"), status)
            .build();
  }

  /** Ends the call with its only response. */
  void finish(ServerCall<?, A> call, CallMemoryTracker memory, A response) {
    if (!call.isCancelled()) {
      memory.unsent(response.getSerializedSize());
      call.sendHeaders(new Metadata());
      call.sendMessage(response);
      call.close(io.grpc.Status.OK, new Metadata());
    }
  }
}
