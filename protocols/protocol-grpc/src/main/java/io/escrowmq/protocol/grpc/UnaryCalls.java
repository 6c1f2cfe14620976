package io.escrowmq.protocol.grpc;

import com.google.protobuf.Message;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Handles the calls of one unary method. */
final class UnaryCalls<Q extends Message, A extends Message>
    implements ServerCallHandler<RawGrpcRequest<Q>, A> {

  private final CallLifecycle<Q, A> lifecycle;
  private final TrafficMetrics traffic;
  private final Executor blocking;
  private final Handler<Q, A> handler;

  /** Handles a request. Called on an event loop, so it must not block. */
  @FunctionalInterface
  interface Handler<Q, A> {
    CompletionStage<A> handle(Q request, GrpcCaller from);
  }

  UnaryCalls(
      MethodDescriptor<Q, A> method,
      GrpcAuthenticator grpcAuthenticator,
      GrpcListenerContext node,
      Handler<Q, A> handler) {
    this.lifecycle = new CallLifecycle<>(method, grpcAuthenticator, node.traffic());
    this.traffic = node.traffic();
    this.blocking = node.blocking();
    this.handler = handler;
  }

  @Override
  public ServerCall.Listener<RawGrpcRequest<Q>> startCall(
      ServerCall<RawGrpcRequest<Q>, A> call, Metadata headers) {
    Optional<GrpcCaller> caller = lifecycle.begin(call, headers);
    if (caller.isEmpty()) {
      return new ServerCall.Listener<>() {};
    }
    Listener listener = new Listener(call, caller.get());
    listener.caller.memory().ifRefused(listener::refuse);
    // Ask gRPC for two request messages, although one is allowed, so that a second is detected.
    call.request(2);
    return listener;
  }

  private final class Listener extends ServerCall.Listener<RawGrpcRequest<Q>> {
    private final ServerCall<RawGrpcRequest<Q>, A> call;
    private final GrpcCaller caller;
    private @Nullable RawGrpcRequest<Q> rawGrpcRequest;

    /** The thread that sets this flag ends the call. */
    private final AtomicBoolean finished = new AtomicBoolean();

    Listener(ServerCall<RawGrpcRequest<Q>, A> call, GrpcCaller caller) {
      this.call = call;
      this.caller = caller;
    }

    @Override
    public void onMessage(RawGrpcRequest<Q> message) {
      if (rawGrpcRequest == null) {
        rawGrpcRequest = message;
      } else if (finished.compareAndSet(false, true)) {
        call.close(
            io.grpc.Status.INVALID_ARGUMENT.withDescription(
                "this call takes exactly one request, but received more"),
            new Metadata());
      }
    }

    @Override
    public void onHalfClose() {
      if (!finished.compareAndSet(false, true)) {
        return;
      }
      RawGrpcRequest<Q> received = rawGrpcRequest;
      if (received == null) {
        call.close(
            io.grpc.Status.INVALID_ARGUMENT.withDescription(
                "this call takes a request, but received none"),
            new Metadata());
        return;
      }
      traffic.add(TrafficMetric.CALLS_IN_FLIGHT, 1);
      CompletionStage<A> response;
      try {
        response =
            received.isCompressed()
                ? CompletableFuture.supplyAsync(() -> received.read(caller.memory()), blocking)
                    .thenCompose(it -> handler.handle(it, caller))
                : handler.handle(received.read(caller.memory()), caller);
      } catch (Throwable e) {
        // Top-level handler: every failure must result in a response.
        response = CompletableFuture.failedFuture(e);
      }
      response.whenComplete(this::onHandled);
    }

    private void refuse(CallException reason) {
      if (finished.compareAndSet(false, true)) {
        lifecycle.finish(call, caller.memory(), lifecycle.refusal(reason));
      }
    }

    private void onHandled(@Nullable A given, @Nullable Throwable failure) {
      traffic.add(TrafficMetric.CALLS_IN_FLIGHT, -1);
      lifecycle.finish(call, caller.memory(), given == null ? lifecycle.refusal(failure) : given);
    }
  }
}
