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
import java.util.Iterator;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Handles the calls of one server-streaming method, whose single request may long-poll. Each part of the response is created only when the client has read the previous one, so unread data is not held in memory twice.
 */
final class StreamingCalls<Q extends Message, A extends Message>
    implements ServerCallHandler<Request<Q>, A> {

  /**
   * The response must arrive before the client's deadline, even if both sides are busy.
   */
  private static final long MOST_SPARE_MS = 2_000;

  private final CallEnds<Q, A> ends;
  private final GrpcNode node;
  private final Clients clients;
  private final Answering<Q, A> answering;
  private final Set<Waiting> waiting = ConcurrentHashMap.newKeySet();

  /**
   * The response to all calls once the server is stopping.
   */
  private volatile @Nullable A last;

  /**
   * Handles a request on a virtual thread. A thrown exception is sent to the client as an error.
   */
  @FunctionalInterface
  interface Answering<Q, A> {
    void answer(Q request, GrpcCaller from, Waiter<A> waiter);
  }

  /**
   * A call that waits for its response. Thread-safe.
   */
  interface Waiter<A> {

    /**
     * Returns false once the client has cancelled the call.
     */
    boolean isOpen();

    /**
     * Returns how long the call may wait, in milliseconds.
     */
    long patienceMs();

    /**
     * Sends the response. Call at most once.
     * @return false if the call has already ended; the parts are then not closed
     */
    boolean answer(Pieces<A> pieces);

    /**
     * Rejects the call with the given reason, if one is known.
     */
    void refuse(@Nullable Throwable reason);
  }

  /**
   * The parts of a response.
   */
  interface Pieces<A> extends Iterator<A>, AutoCloseable {

    /**
     * Returns the memory that the response holds until it is closed.
     */
    long bytes();

    /**
     * Called when all parts are sent, or the client has cancelled the call.
     */
    @Override
    void close();
  }

  StreamingCalls(
      MethodDescriptor<Q, A> method,
      Admission admission,
      Clients clients,
      Answering<Q, A> answering) {
    this.ends = new CallEnds<>(method, admission, clients.node().traffic());
    this.node = clients.node();
    this.clients = clients;
    this.answering = answering;
  }

  /**
   * Completes all waiting and future calls with the given status.
   */
  void endWaiting(Status status) {
    A answer = ends.answer(status);
    last = answer;
    waiting.forEach(one -> one.finish(answer));
  }

  @Override
  public ServerCall.Listener<Request<Q>> startCall(
      ServerCall<Request<Q>, A> call, Metadata headers) {
    Optional<GrpcCaller> caller = ends.begin(call, headers);
    if (caller.isEmpty()) {
      return new ServerCall.Listener<>() {};
    }
    Waiting one = new Waiting(call, caller.get(), Context.current().getDeadline());
    one.caller.memory().ifRefused(one::refuse);
    // Requests one message more than allowed, so that a second request is detected.
    call.request(2);
    return one;
  }

  /** How long a call may wait for messages if {@code leftMs} remain until its deadline. */
  static long waitMs(long leftMs, long requestTimeoutMs) {
    // A client's deadline is its long-poll time plus its normal request timeout.
    long spareMs = Math.min(requestTimeoutMs, MOST_SPARE_MS);
    return Math.max(leftMs / 2, leftMs - spareMs);
  }

  private final class Waiting extends ServerCall.Listener<Request<Q>> implements Waiter<A> {

    private final ServerCall<Request<Q>, A> call;
    private final GrpcCaller caller;
    private final @Nullable Deadline deadline;
    private @Nullable Request<Q> request;
    private @Nullable Pieces<A> pieces;
    private boolean over;

    Waiting(ServerCall<Request<Q>, A> call, GrpcCaller caller, @Nullable Deadline deadline) {
      this.call = call;
      this.caller = caller;
      this.deadline = deadline;
    }

    @Override
    public synchronized void onMessage(Request<Q> message) {
      if (request == null) {
        request = message;
      } else {
        misused("this call takes one request");
      }
    }

    private synchronized void misused(String how) {
      if (!over) {
        over = true;
        call.close(io.grpc.Status.INVALID_ARGUMENT.withDescription(how), new Metadata());
      }
    }

    /**
     * Returns the request, if it has arrived and the call has not ended.
     */
    private synchronized @Nullable Request<Q> asked() {
      if (request == null) {
        misused("this call takes a request");
      }
      return over ? null : request;
    }

    @Override
    public void onHalfClose() {
      Request<Q> asked = asked();
      if (asked == null) {
        return;
      }
      waiting.add(this);
      node.traffic().add(TrafficMetric.RECEIVES_WAITING, 1);
      A stopped = last;
      if (stopped != null) {
        finish(stopped);
        return;
      }
      node.blocking()
          .execute(() -> {
            try {
              answering.answer(asked.read(caller.memory()), caller, this);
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
    public long patienceMs() {
      if (deadline == null) {
        return Long.MAX_VALUE;
      }
      long leftMs = Math.max(0, deadline.timeRemaining(TimeUnit.MILLISECONDS));
      return waitMs(
          leftMs, clients.find(caller).map(it -> it.requestTimeoutMs()).orElse(MOST_SPARE_MS));
    }

    @Override
    public synchronized boolean answer(Pieces<A> given) {
      if (over || call.isCancelled()) {
        return false;
      }
      over = true;
      noLongerWaiting();
      pieces = given;
      call.sendHeaders(new Metadata());
      send();
      return true;
    }

    @Override
    public void refuse(@Nullable Throwable reason) {
      finish(ends.refusal(reason));
    }

    /**
     * Ends the call with a single-part response.
     */
    private synchronized void finish(A answer) {
      if (!over) {
        over = true;
        noLongerWaiting();
        ends.finish(call, caller.memory(), answer);
      }
    }

    private void noLongerWaiting() {
      if (waiting.remove(this)) {
        node.traffic().add(TrafficMetric.RECEIVES_WAITING, -1);
      }
    }

    @Override
    public synchronized void onReady() {
      send();
    }

    private void send() {
      Pieces<A> left = pieces;
      while (left != null && call.isReady()) {
        if (!left.hasNext()) {
          pieces = null;
          left.close();
          call.close(io.grpc.Status.OK, new Metadata());
          return;
        }
        A piece = left.next();
        caller.memory().unsent(left.bytes() + piece.getSerializedSize());
        call.sendMessage(piece);
      }
    }

    @Override
    public synchronized void onCancel() {
      noLongerWaiting();
      over = true;
      request = null;
      Pieces<A> left = pieces;
      if (left != null) {
        pieces = null;
        left.close();
      }
    }
  }
}
