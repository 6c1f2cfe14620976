package io.escrowmq.storage.ignite;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ignite.internal.client.proto.ClientOp;
import org.awaitility.Awaitility;
import org.msgpack.core.MessagePack;
import org.msgpack.core.MessageUnpacker;

/**
 * A proxy for Ignite's client protocol that disturbs the commit of one group. After four magic
 * bytes, each request has a length, and begins with its operation's code.
 */
final class CommitProxy implements AutoCloseable {

  enum Fault {
    NONE,
    LOSE_REQUEST,
    LOSE_RESPONSE,
    /** Delays the request and its repetitions. */
    DELAY_REQUEST
  }

  /** The requests of a group, in their order. */
  enum Step {
    WRITE_REDO,
    COMMIT,
    INSERT_MESSAGES,
    WRITE_MUTABLE_ROWS,
    COMMIT_MUTABLE_ROWS,
    DELETE_TOMBSTONES
  }

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final AtomicReference<Fault> next = new AtomicReference<>(Fault.NONE);
  private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
  private volatile Step target = Step.COMMIT;
  private volatile boolean delays;

  CommitProxy(String address) throws IOException {
    int port = URI.create("//" + address).getPort();
    inBackground(() -> {
      while (!listener.isClosed()) {
        Link link =
            new Link(
                listener.accept(),
                new Socket(InetAddress.getLoopbackAddress(), port),
                new AtomicBoolean());
        inBackground(() -> forwardRequests(link));
        inBackground(link::forwardResponses);
      }
    });
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  void inject(Step step, Fault fault) {
    target = step;
    next.set(fault);
  }

  void awaitFault() {
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> next.get() == Fault.NONE);
  }

  void resume() {
    resumed.complete(true);
  }

  private void forwardRequests(Link link) throws IOException {
    try (link) {
      DataInputStream in = new DataInputStream(link.client.getInputStream());
      link.server.getOutputStream().write(in.readNBytes(4));
      boolean hasRedo = false;
      boolean hasRows = false;
      while (true) {
        byte[] request = new byte[in.readInt()];
        in.readFully(request);
        boolean commit = request[0] == ClientOp.TX_COMMIT;
        switch (isTarget(request, hasRedo, hasRows) ? takeFault() : Fault.NONE) {
          case NONE -> link.send(request);
          case LOSE_REQUEST -> {
            return;
          }
          case LOSE_RESPONSE -> {
            link.muted.set(true);
            link.send(request);
          }
          case DELAY_REQUEST ->
              inBackground(() -> {
                resumed.join();
                link.send(request);
              });
        }
        hasRedo =
            request[0] != ClientOp.TUPLE_REPLACE_EXACT
                && (hasRedo || request[0] == ClientOp.TUPLE_UPSERT);
        hasRows =
            !commit
                && (hasRows || (request[0] == ClientOp.TUPLE_UPSERT_ALL && !isAutoCommit(request)));
      }
    }
  }

  private boolean isTarget(byte[] request, boolean hasRedo, boolean hasRows) throws IOException {
    int operation = request[0];
    return switch (target) {
      case WRITE_REDO -> operation == ClientOp.TUPLE_UPSERT && isAutoCommit(request);
      case COMMIT -> operation == ClientOp.TUPLE_REPLACE_EXACT && hasRedo;
      case INSERT_MESSAGES ->
          operation == ClientOp.TUPLE_INSERT_ALL
              || (operation == ClientOp.TUPLE_UPSERT_ALL && isAutoCommit(request));
      case WRITE_MUTABLE_ROWS -> operation == ClientOp.TUPLE_UPSERT_ALL && !isAutoCommit(request);
      case COMMIT_MUTABLE_ROWS -> operation == ClientOp.TX_COMMIT && hasRows;
      case DELETE_TOMBSTONES -> operation == ClientOp.TUPLE_DELETE_ALL_EXACT;
    };
  }

  private Fault takeFault() {
    Fault fault = delays ? Fault.DELAY_REQUEST : next.getAndSet(Fault.NONE);
    delays = fault == Fault.DELAY_REQUEST;
    return fault;
  }

  /** The transaction follows the ids of the operation, the request and the table. */
  private static boolean isAutoCommit(byte[] request) throws IOException {
    try (MessageUnpacker in = MessagePack.newDefaultUnpacker(request)) {
      in.skipValue(3);
      return in.tryUnpackNil();
    }
  }

  private record Link(Socket client, Socket server, AtomicBoolean muted) implements AutoCloseable {

    synchronized void send(byte[] request) throws IOException {
      server
          .getOutputStream()
          .write(
              ByteBuffer.allocate(4 + request.length).putInt(request.length).put(request).array());
    }

    void forwardResponses() throws IOException {
      try (this) {
        byte[] buffer = new byte[1 << 16];
        InputStream in = server.getInputStream();
        for (int n = in.read(buffer); n >= 0 && !muted.get(); n = in.read(buffer)) {
          client.getOutputStream().write(buffer, 0, n);
        }
      }
    }

    @Override
    public void close() throws IOException {
      client.close();
      server.close();
    }
  }

  private interface SocketTask {
    void run() throws IOException;
  }

  private static void inBackground(SocketTask task) {
    Thread.startVirtualThread(() -> {
      try {
        task.run();
      } catch (IOException closed) {
        // Each task ends when its socket is closed.
      }
    });
  }

  @Override
  public void close() throws IOException {
    resume();
    listener.close();
  }
}
