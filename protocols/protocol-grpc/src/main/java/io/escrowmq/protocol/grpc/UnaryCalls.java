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

/**
 * Handles the calls of one unary method.
 */
final class UnaryCalls<Q extends Message, A extends Message>
    implements ServerCallHandler<Request<Q>, A> {

  private final CallEnds<Q, A> ends;
  private final TrafficMetrics traffic;
  private final Executor blocking;
  private final Answering<Q, A> answering;

  /**
   * Handles a request. Called on an event loop, so it must not block.
   */
  @FunctionalInterface
  interface Answering<Q, A> {
    CompletionStage<A> answer(Q request, GrpcCaller from);
  }

  UnaryCalls(
      MethodDescriptor<Q, A> method,
      Admission admission,
      GrpcNode node,
      Answering<Q, A> answering) {
    this.ends = new CallEnds<>(method, admission, node.traffic());
    this.traffic = node.traffic();
    this.blocking = node.blocking();
    this.answering = answering;
  }

  @Override
  public ServerCall.Listener<Request<Q>> startCall(
      ServerCall<Request<Q>, A> call, Metadata headers) {
    Optional<GrpcCaller> caller = ends.begin(call, headers);
    if (caller.isEmpty()) {
      return new ServerCall.Listener<>() {};
    }
    Listener listener = new Listener(call, caller.get());
    listener.caller.memory().ifRefused(listener::refuse);
    // Requests one message more than allowed, so that a second request is detected.
    call.request(2);
    return listener;
  }

  private final class Listener extends ServerCall.Listener<Request<Q>> {
    private final ServerCall<Request<Q>, A> call;
    private final GrpcCaller caller;
    private @Nullable Request<Q> request;

    /**
     * The thread that sets this flag ends the call.
     */
    private final AtomicBoolean over = new AtomicBoolean();

    Listener(ServerCall<Request<Q>, A> call, GrpcCaller caller) {
      this.call = call;
      this.caller = caller;
    }

    @Override
    public void onMessage(Request<Q> message) {
      if (request == null) {
        request = message;
      } else if (over.compareAndSet(false, true)) {
        call.close(
            io.grpc.Status.INVALID_ARGUMENT.withDescription("this call takes one request"),
            new Metadata());
      }
    }

    @Override
    public void onHalfClose() {
      if (!over.compareAndSet(false, true)) {
        return;
      }
      Request<Q> asked = request;
      if (asked == null) {
        call.close(
            io.grpc.Status.INVALID_ARGUMENT.withDescription("this call takes a request"),
            new Metadata());
        return;
      }
      traffic.add(TrafficMetric.CALLS_IN_FLIGHT, 1);
      CompletionStage<A> answer;
      try {
        answer =
            asked.isPacked()
                ? CompletableFuture.supplyAsync(() -> asked.read(caller.memory()), blocking)
                    .thenCompose(it -> answering.answer(it, caller))
                : answering.answer(asked.read(caller.memory()), caller);
      } catch (Throwable e) {
        // Top-level handler: every failure must result in a response.
        answer = CompletableFuture.failedFuture(e);
      }
      answer.whenComplete(this::answered);
    }

    private void refuse(CallException reason) {
      if (over.compareAndSet(false, true)) {
        ends.finish(call, caller.memory(), ends.refusal(reason));
      }
    }

    private void answered(@Nullable A given, @Nullable Throwable failure) {
      traffic.add(TrafficMetric.CALLS_IN_FLIGHT, -1);
      ends.finish(call, caller.memory(), given == null ? ends.refusal(failure) : given);
    }
  }
}
