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
 * The memory of one call: for its request from the first byte until the call is over, as it arrives
 * and as it is unpacked and read; for its answer until the client has taken it. Flow control ends
 * where a message begins, so this is what bounds it, for all connections together. Thread-safe.
 */
final class CallMemory extends ServerStreamTracer {

  private static final Context.Key<CallMemory> CURRENT = Context.key("memory");

  /** Beyond it nobody is given more: clients that do not read would fill the memory. */
  static final long MOST_UNSENT_BYTES = PlatformDependent.estimateMaxDirectMemory() / 4;

  /** What a call takes beside its answer for as long as that is not taken. */
  private static final int UNSENT_CALL_BYTES = 4 * 1024;

  /** So much may come before a client can have heard that its request is refused. */
  private static final long MOST_AFTER_REFUSAL_BYTES = 4 * 1024 * 1024;

  /** What gRPC and HTTP/2 keep for a call for as long as it is open. */
  private static final int CALL_BYTES = 8 * 1024;

  private final GrpcNode node;
  private FrameMemory.@Nullable Share call;
  private FrameMemory.@Nullable Share share;
  private boolean room = true;
  private AtomicLong unsentOfConnection = new AtomicLong();
  private @Nullable Consumer<CallException> refuse;
  private long arriving;
  private long afterRefusal;
  private @Nullable CallException refused;
  private long held;
  private long unsent;
  private boolean over;

  /** The memory of a call that takes none yet. */
  CallMemory(GrpcNode node) {
    this.node = node;
  }

  /** Gives every call its own. */
  static ServerStreamTracer.Factory factory(GrpcNode node) {
    return new Factory() {
      @Override
      public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new CallMemory(node);
      }
    };
  }

  /** That of the call which is served on this event loop now. */
  static CallMemory current() {
    return CURRENT.get();
  }

  @Override
  public Context filterContext(Context context) {
    return context.withValue(CURRENT, this);
  }

  @Override
  public synchronized void serverCallStarted(ServerCallInfo<?, ?> call) {
    if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress it) {
      // Who is not known does not get as far as its request.
      share = node.frames().share(it.getAddress(), () -> true);
      this.call = node.calls().share(it.getAddress(), () -> true);
      room = this.call.hold(CALL_BYTES);
      unsentOfConnection = node.connections().unsentBytes(it);
    }
  }

  /**
   * Refuses a call for which there is no room, before anything of its request is read.
   *
   * @throws CallException if so
   */
  synchronized void requireRoom() {
    if (!room) {
      throw new CallException(
          Code.TOO_MANY_REQUESTS,
          "there is no memory for more calls, from this address or at all; try again");
    }
  }

  /** Says what to do if the request becomes too long or finds no room on its way. */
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
      if (afterRefusal > MOST_AFTER_REFUSAL_BYTES) {
        throw Status.RESOURCE_EXHAUSTED
            .withDescription("the request was refused and goes on")
            .asRuntimeException();
      }
      if (arriving > mostBytes()) {
        reason = tooLong(bytes(mostBytes()));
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
   * The rest of a refused request can arrive before its call is ended.
   *
   * @throws CallException the reason, if it was refused on its way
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

  /** Longest request, on its way and unpacked. */
  int mostBytes() {
    return node.settings().limits().frameBytes();
  }

  /**
   * Takes memory for what is made of the request.
   *
   * @throws CallException if there is no room
   */
  synchronized void take(long bytes) {
    if (!hold(bytes)) {
      throw noRoom();
    }
  }

  private boolean hold(long more) {
    FrameMemory.Share from = share;
    if (over || (from != null && !from.hold(held + more))) {
      return false;
    }
    held += more;
    return true;
  }

  /** The request is dealt with, and so much of it is kept. */
  synchronized void keep(long bytes) {
    held = bytes;
    if (share != null) {
      share.keep(bytes);
    }
  }

  /**
   * Refuses what asks for long answers, while clients do not take those that they have.
   *
   * @throws CallException if so
   */
  void requireRoomToAnswer() {
    if (!hasRoomToAnswer(0)) {
      throw new CallException(
          Code.TOO_MANY_REQUESTS, "too much is on its way to clients; try again");
    }
  }

  boolean hasRoomToAnswer(long bytes) {
    return node.traffic().value(TrafficMetric.ANSWERS_UNSENT_BYTES) + bytes <= MOST_UNSENT_BYTES;
  }

  /** The client has yet to take so much; 0 once it took everything. */
  synchronized void unsent(long bytes) {
    if (!over) {
      changeUnsent(bytes == 0 ? 0 : bytes + UNSENT_CALL_BYTES);
    }
  }

  private void changeUnsent(long now) {
    unsentOfConnection.addAndGet(now - unsent);
    node.traffic().add(TrafficMetric.ANSWERS_UNSENT_BYTES, now - unsent);
    unsent = now;
  }

  /** The client has taken the answer, or gave the call up. */
  @Override
  public synchronized void streamClosed(Status status) {
    over = true;
    changeUnsent(0);
    if (share != null) {
      share.free();
    }
    if (call != null) {
      call.free();
    }
  }

  /** Unpacks one request after the other, which are rare: the server has more to do. */
  <T> T unpacking(Unpacking<T> work) throws IOException {
    node.unpacking().acquireUninterruptibly();
    try {
      return work.run();
    } finally {
      node.unpacking().release();
    }
  }

  /** Work that takes the processor for a while. */
  @FunctionalInterface
  interface Unpacking<T> {
    T run() throws IOException;
  }

  /** The refusal of a request that has more than so much. */
  static CallException tooLong(String most) {
    return new CallException(
        Code.PAYLOAD_TOO_LARGE, "the request has more than " + most + ". Send less at once");
  }

  /** How long a request may be, in words. */
  static String bytes(int most) {
    return most + " bytes, as it came or unpacked (" + GrpcSettings.PREFIX + ".max-frame-size)";
  }

  private static CallException noRoom() {
    return new CallException(
        Code.TOO_MANY_REQUESTS,
        "the request finds no memory: too much of other requests is on its way. Try again; if it"
            + " lasts, raise "
            + GrpcSettings.PREFIX
            + ".max-unfinished-size and the server's memory");
  }
}
