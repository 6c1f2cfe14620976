package io.escrowmq.protocol.grpc;

import com.google.protobuf.Message;
import io.escrowmq.protocol.grpc.v2.Status;
import io.escrowmq.protocol.net.TrafficMetric;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Handles the calls of one server-streaming method, whose single request may long-poll. Each
 * protobuf message of the response is created only when the client has read the previous one, so
 * unread data is not kept in memory in both stored and encoded form.
 */
final class StreamingCalls<Q extends Message, A extends Message>
    implements ServerCallHandler<RawGrpcRequest<Q>, A> {

  /**
   * A long poll ends up to this long before the client's deadline, so that the response arrives in
   * time even if both sides are busy.
   */
  private static final long MAX_MARGIN_MS = 2_000;

  private final CallLifecycle<Q, A> lifecycle;
  private final GrpcListenerContext node;
  private final GrpcClientRegistry grpcClientRegistry;
  private final Handler<Q, A> handler;
  private final Set<PendingCall> pendingCalls = ConcurrentHashMap.newKeySet();

  /** The response to all calls once the server is stopping. */
  private volatile @Nullable A shutdownResponse;

  /**
   * Handles a request on a virtual thread. A thrown exception is sent to the client as an error.
   */
  @FunctionalInterface
  interface Handler<Q, A> {
    void handle(Q request, GrpcCaller from, Waiter<A> waiter);
  }

  /** A call that waits for its response. Thread-safe. */
  interface Waiter<A> {

    /** Returns false once the client has cancelled the call. */
    boolean isOpen();

    /** Returns how long the call may wait, in milliseconds. */
    long maxWaitMs();

    /**
     * Sends the response. Call at most once.
     *
     * @return false if the call has already ended; the caller must then release the messages
     */
    boolean respond(MessageResponseStream<A> responseParts);

    /** Rejects the call with the given reason, if one is known. */
    void refuse(@Nullable Throwable reason);
  }

  StreamingCalls(
      MethodDescriptor<Q, A> method,
      GrpcAuthenticator grpcAuthenticator,
      GrpcClientRegistry grpcClientRegistry,
      Handler<Q, A> handler) {
    this.lifecycle =
        new CallLifecycle<>(method, grpcAuthenticator, grpcClientRegistry.node().traffic());
    this.node = grpcClientRegistry.node();
    this.grpcClientRegistry = grpcClientRegistry;
    this.handler = handler;
  }

  /** Completes all waiting and future calls with the given status. */
  void endWaiting(Status status) {
    A answer = lifecycle.statusResponse(status);
    shutdownResponse = answer;
    pendingCalls.forEach(one -> one.finish(answer));
  }

  @Override
  public ServerCall.Listener<RawGrpcRequest<Q>> startCall(
      ServerCall<RawGrpcRequest<Q>, A> call, Metadata headers) {
    Optional<GrpcCaller> caller = lifecycle.begin(call, headers);
    if (caller.isEmpty()) {
      return new ServerCall.Listener<>() {};
    }
    PendingCall one = new PendingCall(call, caller.get(), Context.current().getDeadline());
    one.caller.memory().ifRefused(one::refuse);
    // Ask gRPC for two request messages, although one is allowed, so that a second is detected.
    call.request(2);
    return one;
  }

  /** How long a call may wait for messages if {@code leftMs} remain until its deadline. */
  static long waitMs(long leftMs, long requestTimeoutMs) {
    // A client's deadline is its long-poll time plus its normal request timeout, so reserve up to
    // that timeout for the response.
    long marginMs = Math.min(requestTimeoutMs, MAX_MARGIN_MS);
    return Math.max(leftMs / 2, leftMs - marginMs);
  }

  private final class PendingCall extends ServerCall.Listener<RawGrpcRequest<Q>>
      implements Waiter<A> {

    private final ServerCall<RawGrpcRequest<Q>, A> call;
    private final GrpcCaller caller;
    private final @Nullable Deadline deadline;
    private @Nullable RawGrpcRequest<Q> rawGrpcRequest;
    private @Nullable MessageResponseStream<A> responseParts;
    private boolean finished;

    PendingCall(
        ServerCall<RawGrpcRequest<Q>, A> call, GrpcCaller caller, @Nullable Deadline deadline) {
      this.call = call;
      this.caller = caller;
      this.deadline = deadline;
    }

    @Override
    public synchronized void onMessage(RawGrpcRequest<Q> message) {
      if (rawGrpcRequest == null) {
        rawGrpcRequest = message;
      } else {
        closeAsInvalid("this call takes exactly one request, but received more");
      }
    }

    private synchronized void closeAsInvalid(String how) {
      if (!finished) {
        finished = true;
        call.close(io.grpc.Status.INVALID_ARGUMENT.withDescription(how), new Metadata());
      }
    }

    /** Returns the request, if it has arrived and the call has not ended. */
    private synchronized @Nullable RawGrpcRequest<Q> receivedRequest() {
      if (rawGrpcRequest == null) {
        closeAsInvalid("this call takes a request, but received none");
      }
      return finished ? null : rawGrpcRequest;
    }

    @Override
    public void onHalfClose() {
      RawGrpcRequest<Q> request = receivedRequest();
      if (request == null) {
        return;
      }
      pendingCalls.add(this);
      node.traffic().add(TrafficMetric.RECEIVES_WAITING, 1);
      A stopped = shutdownResponse;
      if (stopped != null) {
        finish(stopped);
        return;
      }
      node.blocking()
          .execute(() -> {
            try {
              handler.handle(request.read(caller.memory()), caller, this);
            } catch (Throwable e) {
              // Top-level handler: every failure must result in a response.
              refuse(e);
            }
          });
    }

    @Override
    public boolean isOpen() {
      return !call.isCancelled();
    }

    @Override
    public long maxWaitMs() {
      if (deadline == null) {
        return Long.MAX_VALUE;
      }
      long leftMs = Math.max(0, deadline.timeRemaining(TimeUnit.MILLISECONDS));
      return waitMs(
          leftMs,
          grpcClientRegistry.find(caller).map(it -> it.requestTimeoutMs()).orElse(MAX_MARGIN_MS));
    }

    @Override
    public synchronized boolean respond(MessageResponseStream<A> given) {
      if (finished || call.isCancelled()) {
        return false;
      }
      finished = true;
      noLongerWaiting();
      responseParts = given;
      call.sendHeaders(new Metadata());
      send();
      return true;
    }

    @Override
    public void refuse(@Nullable Throwable reason) {
      finish(lifecycle.refusal(reason));
    }

    /** Ends the call with a single-part response. */
    private synchronized void finish(A answer) {
      if (!finished) {
        finished = true;
        noLongerWaiting();
        lifecycle.finish(call, caller.memory(), answer);
      }
    }

    private void noLongerWaiting() {
      if (pendingCalls.remove(this)) {
        node.traffic().add(TrafficMetric.RECEIVES_WAITING, -1);
      }
    }

    @Override
    public synchronized void onReady() {
      send();
    }

    private void send() {
      MessageResponseStream<A> left = responseParts;
      while (left != null && call.isReady()) {
        if (!left.hasNext()) {
          responseParts = null;
          left.close();
          call.close(io.grpc.Status.OK, new Metadata());
          return;
        }
        A part = left.next();
        caller.memory().unsent(left.bytes() + part.getSerializedSize());
        call.sendMessage(part);
      }
    }

    @Override
    public synchronized void onCancel() {
      noLongerWaiting();
      finished = true;
      rawGrpcRequest = null;
      MessageResponseStream<A> left = responseParts;
      if (left != null) {
        responseParts = null;
        left.close();
      }
    }
  }
}
