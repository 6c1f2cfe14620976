package io.escrowmq.light;

import io.escrowmq.light.internal.Address;
import io.escrowmq.light.internal.Call;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Frames;
import io.escrowmq.light.internal.Request;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A TCP connection with one thread that connects and then reads. Closing the connection fails all its in-flight calls. Thread-safe; only {@link #flush} blocks. <p>Socket streams are used because a channel would be closed for all threads as soon as one writing thread is interrupted.
 */
final class Connection {

  private static final Logger log = LoggerFactory.getLogger(Connection.class);

  private static final int CONNECT_MS = 3_000;
  private static final int READ_BUFFER_BYTES = 64 << 10;

  /**
   * The connection is closed when a request has timed out and nothing has been received for this long.
   */
  private static final long DEAD_NANOS = TimeUnit.MILLISECONDS.toNanos(Request.USUAL_LIMIT_MS);

  /**
   * After this long without a response, the client checks whether the broker has moved.
   */
  private static final long SUSPECT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Address address;
  private final Transport transport;
  private final Watcher watcher;
  private final Socket socket = new Socket();
  private final Outbox outbox;
  private final Map<Integer, Call> unanswered = new ConcurrentHashMap<>();
  private final AtomicInteger opaques = new AtomicInteger();
  private final AtomicReference<@Nullable IOException> end = new AtomicReference<>();
  private volatile long heardNanos;

  /**
   * The start of the silence in which a request timed out; obsolete once a later frame is received. Used only by the timer thread.
   */
  private long missedSinceNanos;

  /**
   * Receives server-initiated requests and the close event. Must not block.
   */
  interface Watcher {
    /**
     * Handles a request from the server and returns the response code, which is sent unless the request is one-way.
     */
    int asked(Frame request);

    void ended(Connection connection, IOException why);
  }

  Connection(Address address, Transport transport, Watcher watcher) {
    this.address = address;
    this.transport = transport;
    this.watcher = watcher;
    this.outbox = new Outbox(transport, this::close);
    this.heardNanos = transport.clock().nanos();
    this.missedSinceNanos = heardNanos - 1;
  }

  /**
   * Starts connecting. Calls are queued until the connection is established.
   */
  void start() {
    Transport.daemons("reader-" + address).newThread(this::run).start();
  }

  private void run() {
    try {
      socket.setTcpNoDelay(true);
      // Discard unsent data on close, so that it cannot reach the server minutes later.
      socket.setSoLinger(true, 0);
      socket.connect(new InetSocketAddress(address.host(), address.port()), CONNECT_MS);
      Socket secured = transport.secured(socket, address);
      outbox.open(secured.getOutputStream());
      InputStream in = new BufferedInputStream(secured.getInputStream(), READ_BUFFER_BYTES);
      while (isOpen()) {
        take(Frames.read(in));
      }
    } catch (IOException e) {
      close(e);
    } catch (RuntimeException | Error e) {
      log.error("The connection to {} failed inside the client", address, e);
      close(new IOException("the connection failed inside the client: " + e, e));
    }
  }

  private void take(Frame frame) {
    heardNanos = transport.clock().nanos();
    if (frame.isAnswer()) {
      Call call = unanswered.remove(frame.opaque());
      if (call != null) {
        call.answered(frame);
      }
      return;
    }
    int code = watcher.asked(frame);
    if (frame.wantsAnswer()) {
      ByteBuffer head = Frames.head(code, frame.opaque(), Frame.ANSWER, List.of(), 0);
      outbox.add(() -> new Call.Bytes(head, ByteBuffer.allocate(0)));
      outbox.flushLater();
    }
  }

  /**
   * Queues a request, which the next flush writes.
   */
  void call(Request request, long limitNanos, Call.Receiver receiver) {
    int opaque = opaques.incrementAndGet();
    byte[] body = request.body();
    ByteBuffer head =
        Frames.head(request.code(), opaque, 0, transport.fieldsOf(request), body.length);
    Call call =
        new Call(
            new Call.Bytes(head, ByteBuffer.wrap(body)),
            transport.clock().nanos(),
            limitNanos,
            receiver);
    unanswered.put(opaque, call);
    outbox.add(call::take);
    IOException ended = end.get();
    if (ended != null) {
      lose(opaque, ended);
    }
  }

  /**
   * Writes the queued frames on the calling thread, which may block on the socket.
   */
  void flush() {
    outbox.flush(unanswered.size() > 1);
  }

  void flushLater() {
    outbox.flushLater();
  }

  /**
   * Fails the calls that have timed out, and closes the connection if the server has stopped responding altogether.
   * @return true if the server has been silent long enough to be suspect
   */
  boolean sweep(long nowNanos) {
    long heard = heardNanos;
    boolean suspect = false;
    boolean missed = missedSinceNanos - heard >= 0;
    for (Map.Entry<Integer, Call> entry : unanswered.entrySet()) {
      Call call = entry.getValue();
      long age = call.ageNanos(nowNanos);
      long silence = Math.min(age, nowNanos - heard);
      suspect |= silence >= SUSPECT_NANOS && call.limitNanos() <= DEAD_NANOS;
      if (age >= call.limitNanos()) {
        missedSinceNanos = missed ? missedSinceNanos : nowNanos - silence;
        missed = true;
        closeIfDead(nowNanos);
        lose(entry.getKey(), late(age));
      }
    }
    if (missed) {
      closeIfDead(nowNanos);
    }
    return suspect;
  }

  private void closeIfDead(long nowNanos) {
    if (nowNanos - missedSinceNanos >= DEAD_NANOS) {
      close(late(nowNanos - missedSinceNanos));
    }
  }

  private static IOException late(long nanos) {
    return new SocketTimeoutException(
        "no answer within " + TimeUnit.NANOSECONDS.toMillis(nanos) + " ms");
  }

  private void lose(int opaque, IOException why) {
    Call call = unanswered.remove(opaque);
    if (call != null) {
      call.lost(why);
    }
  }

  boolean isOpen() {
    return end.get() == null;
  }

  /**
   * Closes the underlying plain socket, because closing the TLS socket would wait for a stalled write.
   */
  void close(IOException why) {
    if (end.compareAndSet(null, why)) {
      try {
        socket.close();
      } catch (IOException e) {
        why.addSuppressed(e);
      }
      watcher.ended(this, why);
      unanswered.keySet().forEach(opaque -> lose(opaque, why));
    }
  }
}
