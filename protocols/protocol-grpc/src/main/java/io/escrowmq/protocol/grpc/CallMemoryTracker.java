package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.settings.GrpcSettings;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.TrafficMetric;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for the memory of one call against limits that all connections share. The request counts
 * from its first byte until the call ends, including its decompressed and parsed forms. The
 * response counts until the client has read it. HTTP/2 flow control cannot replace this class,
 * because gRPC accepts a whole message once the message has begun. Thread-safe.
 */
final class CallMemoryTracker extends ServerStreamTracer {

  private static final Context.Key<CallMemoryTracker> CURRENT = Context.key("memory");

  /**
   * The limit on unsent response bytes. Beyond this limit, calls that would get a large response
   * are rejected, because clients that do not read would exhaust the memory.
   */
  static final long MAX_UNSENT_BYTES = PlatformDependent.estimateMaxDirectMemory() / 4;

  /**
   * The memory that a call takes in addition to its response, while the client has not read the
   * response.
   */
  private static final int UNSENT_CALL_BYTES = 4 * 1024;

  /**
   * The bytes that a client may still send after its request was rejected, before the call is
   * aborted. The client needs time to learn of the rejection.
   */
  private static final long MAX_BYTES_AFTER_REFUSAL = 4 * 1024 * 1024;

  /** The memory that gRPC and HTTP/2 use for each open call. */
  private static final int CALL_BYTES = 8 * 1024;

  private final GrpcListenerContext node;
  private FrameMemory.@Nullable Reservation call;
  private FrameMemory.@Nullable Reservation reservation;
  private boolean room = true;
  private AtomicLong unsentOfConnection = new AtomicLong();
  private @Nullable Consumer<CallException> refuse;
  private long arriving;
  private long afterRefusal;
  private @Nullable CallException refused;
  private long held;
  private long unsent;
  private boolean closed;

  /** Creates the tracker of one call, with no memory reserved. */
  CallMemoryTracker(GrpcListenerContext node) {
    this.node = node;
  }

  /** Returns a factory that creates an instance for each call. */
  static ServerStreamTracer.Factory factory(GrpcListenerContext node) {
    return new Factory() {
      @Override
      public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new CallMemoryTracker(node);
      }
    };
  }

  /** Returns the tracker of the call that the current event loop is serving. */
  static CallMemoryTracker current() {
    return CURRENT.get();
  }

  @Override
  public Context filterContext(Context context) {
    return context.withValue(CURRENT, this);
  }

  @Override
  public synchronized void serverCallStarted(ServerCallInfo<?, ?> call) {
    if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress it) {
      // The reservation counts as authenticated, because an unauthenticated call is rejected before
      // its request is read.
      reservation = node.frames().newReservation(it.getAddress(), () -> true);
      this.call = node.calls().newReservation(it.getAddress(), () -> true);
      room = this.call.reserve(CALL_BYTES);
      unsentOfConnection = node.connections().unsentBytes(it);
    }
  }

  /**
   * Rejects a call for which there is no memory, before its request is read.
   *
   * @throws CallException if there is no memory
   */
  synchronized void requireRoom() {
    if (!room) {
      throw new CallException(
          Code.TOO_MANY_REQUESTS,
          "the memory limit for calls has been reached, for this address or for the whole"
              + " server; try again");
    }
  }

  /**
   * Sets the handler for a request that becomes too large, or runs out of memory, while it arrives.
   */
  synchronized void ifRefused(Consumer<CallException> refusal) {
    refuse = refusal;
  }

  @Override
  public void inboundWireSize(long more) {
    Consumer<CallException> refusal;
    CallException reason;
    synchronized (this) {
      arriving += more;
      afterRefusal += refused == null ? 0 : more;
      if (afterRefusal > MAX_BYTES_AFTER_REFUSAL) {
        throw Status.RESOURCE_EXHAUSTED
            .withDescription("the client keeps sending a request that was refused")
            .asRuntimeException();
      }
      if (arriving > maxBytes()) {
        reason = tooLong(bytes(maxBytes()));
      } else if (hold(more)) {
        return;
      } else {
        reason = noRoom();
      }
      refusal = refuse;
      refuse = null;
      refused = refused == null ? reason : refused;
    }
    if (refusal != null) {
      refusal.accept(reason);
    }
  }

  /**
   * Checks that the request was not rejected while it arrived, because the rest of a rejected
   * request can arrive before its call has ended.
   *
   * @throws CallException the reason for the rejection
   */
  synchronized void requireNotRefused() {
    if (refused != null) {
      throw refused;
    }
  }

  @Override
  public synchronized void inboundMessageRead(int number, long wireBytes, long plainBytes) {
    arriving = 0;
  }

  /** Returns the maximum size of a request, both compressed and decompressed. */
  int maxBytes() {
    return node.settings().limits().frameBytes();
  }

  /**
   * Reserves additional memory for the decompressed or parsed form of the request.
   *
   * @throws CallException if there is no memory
   */
  synchronized void reserve(long bytes) {
    if (!hold(bytes)) {
      throw noRoom();
    }
  }

  private boolean hold(long more) {
    FrameMemory.Reservation from = reservation;
    if (closed || (from != null && !from.reserve(held + more))) {
      return false;
    }
    held += more;
    return true;
  }

  /** Shrinks the reservation to the bytes that are retained after the request is handled. */
  synchronized void keep(long bytes) {
    held = bytes;
    if (reservation != null) {
      reservation.shrinkTo(bytes);
    }
  }

  /**
   * Rejects a request for a large response while clients are not reading their pending responses.
   *
   * @throws CallException if too many response bytes are unread
   */
  void requireRoomToRespond() {
    if (!hasRoomToRespond(0)) {
      throw new CallException(
          Code.TOO_MANY_REQUESTS, "too much data is waiting to be read by clients; try again");
    }
  }

  boolean hasRoomToRespond(long bytes) {
    return node.traffic().value(TrafficMetric.ANSWERS_UNSENT_BYTES) + bytes <= MAX_UNSENT_BYTES;
  }

  /** Sets the number of bytes that the client has not read yet; 0 once it has read everything. */
  synchronized void unsent(long bytes) {
    if (!closed) {
      changeUnsent(bytes == 0 ? 0 : bytes + UNSENT_CALL_BYTES);
    }
  }

  private void changeUnsent(long now) {
    unsentOfConnection.addAndGet(now - unsent);
    node.traffic().add(TrafficMetric.ANSWERS_UNSENT_BYTES, now - unsent);
    unsent = now;
  }

  /** Releases all memory once the client has read the response or cancelled the call. */
  @Override
  public synchronized void streamClosed(Status status) {
    closed = true;
    changeUnsent(0);
    if (reservation != null) {
      reservation.free();
    }
    if (call != null) {
      call.free();
    }
  }

  /**
   * Runs a decompression while no other call of this listener runs one, so that decompression
   * cannot occupy all cores.
   */
  <T> T decompressExclusively(Decompression<T> work) throws IOException {
    node.decompressionPermit().acquireUninterruptibly();
    try {
      return work.run();
    } finally {
      node.decompressionPermit().release();
    }
  }

  /** A task that decompresses a request. */
  @FunctionalInterface
  interface Decompression<T> {
    T run() throws IOException;
  }

  /** Returns the error for a request that exceeds the given limit. */
  static CallException tooLong(String limit) {
    return new CallException(
        Code.PAYLOAD_TOO_LARGE, "the request has more than " + limit + ". Send a smaller request");
  }

  /** Describes the size limit of a request. */
  static String bytes(int limit) {
    return limit
        + " bytes, compressed or decompressed ("
        + GrpcSettings.PREFIX
        + ".max-frame-size)";
  }

  private static CallException noRoom() {
    return new CallException(
        Code.TOO_MANY_REQUESTS,
        "there is no memory for the request: too many other requests are in flight. Try"
            + " again; if this persists, raise "
            + GrpcSettings.PREFIX
            + ".max-unfinished-size and the server's memory");
  }
}
