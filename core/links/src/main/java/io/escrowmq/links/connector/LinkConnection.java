package io.escrowmq.links.connector;

import io.escrowmq.light.internal.ClientFrameCodec;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.RequestSigner;
import io.escrowmq.light.internal.ServerEndpoint;
import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * One connection to a server of another site, shared by both directions. The light client's
 * connections are not used, because their timeouts and heartbeats assume a fast, unmetered network.
 * Thread-safe; calls block.
 */
final class LinkConnection implements AutoCloseable {

  private static final int CONNECT_TIMEOUT_MS = 15_000;
  private static final long RESPONSE_TIMEOUT_MS = 40_000;

  /**
   * The lowest expected bandwidth, 16 kbit/s. A request's timeout is extended by the time that all
   * unanswered requests take to send at this rate.
   */
  private static final int MIN_BYTES_PER_MS = 2;

  private static final int MAX_TIMEOUT_EXTENSIONS = 30;

  private final ServerEndpoint address;
  private final Socket socket = new Socket();
  private final OutputStream out;
  private final @Nullable RequestSigner signer;
  private final Map<Integer, CompletableFuture<InboundFrame>> pending = new ConcurrentHashMap<>();
  private final AtomicInteger requestIds = new AtomicInteger();
  private final AtomicLong unansweredBytes = new AtomicLong();
  private final AtomicLong partialFrameBytes = new AtomicLong();
  private final CompletableFuture<IOException> closed = new CompletableFuture<>();

  /** Connects. {@code attempt} selects among the IP addresses of a host name. */
  LinkConnection(String server, RemoteServers remote, int attempt) {
    this.address = ServerEndpoint.parse(server);
    this.signer =
        remote.secret().isEmpty() ? null : new RequestSigner(remote.user(), remote.secret());
    try {
      socket.setTcpNoDelay(true);
      socket.setSoLinger(true, 0);
      socket.connect(address.resolve(attempt), CONNECT_TIMEOUT_MS);
      Socket secured = remote.tls().isPresent() ? secure(remote.tls().get()) : socket;
      this.out = new BufferedOutputStream(secured.getOutputStream());
      InputStream in = new BufferedInputStream(secured.getInputStream());
      Thread.ofVirtual().name("link-reader-" + address).start(() -> readResponses(in));
    } catch (IOException e) {
      close(e);
      throw unavailable(e);
    }
  }

  private Socket secure(SSLContext tls) throws IOException {
    SSLSocket secured =
        (SSLSocket)
            tls.getSocketFactory().createSocket(socket, address.host(), address.port(), true);
    SSLParameters parameters = secured.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    secured.setSSLParameters(parameters);
    secured.setSoTimeout(CONNECT_TIMEOUT_MS);
    secured.startHandshake();
    secured.setSoTimeout(0);
    return secured;
  }

  private void readResponses(InputStream in) {
    InputStream counted =
        new FilterInputStream(in) {
          @Override
          public int read(byte[] to, int offset, int length) throws IOException {
            int count = super.read(to, offset, length);
            partialFrameBytes.addAndGet(count);
            return count;
          }
        };
    try {
      while (isOpen()) {
        InboundFrame frame = ClientFrameCodec.read(counted);
        partialFrameBytes.set(0);
        CompletableFuture<InboundFrame> response =
            frame.isResponse() ? pending.get(frame.opaque()) : null;
        if (response != null) {
          response.complete(frame);
        }
      }
    } catch (IOException e) {
      close(e);
    } finally {
      close();
    }
  }

  /**
   * Returns the response, whatever its code. A timeout closes the connection.
   *
   * @param waitMs the time for which the server may hold the request
   */
  InboundFrame call(OutboundRequest request, long waitMs) {
    int id = requestIds.incrementAndGet();
    CompletableFuture<InboundFrame> response = new CompletableFuture<>();
    pending.put(id, response);
    long timeoutMs =
        waitMs
            + RESPONSE_TIMEOUT_MS
            + unansweredBytes.addAndGet(request.body().length) / MIN_BYTES_PER_MS;
    try {
      // Write on another thread, because a write to a dead peer blocks without a timeout.
      Thread.startVirtualThread(() -> write(id, request));
      return await(response, timeoutMs);
    } catch (ExecutionException | TimeoutException e) {
      close(new SocketTimeoutException("no response within " + timeoutMs / 1000 + " s"));
      throw unavailable(closed.join());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw unavailable(new IOException("the link was stopped", e));
    } finally {
      pending.remove(id, response);
      unansweredBytes.addAndGet(-request.body().length);
    }
  }

  /**
   * Waits for a response. The timeout starts again, up to 30 times, if bytes of an incomplete frame
   * have arrived meanwhile.
   */
  private InboundFrame await(CompletableFuture<InboundFrame> response, long timeoutMs)
      throws ExecutionException, InterruptedException, TimeoutException {
    for (int extensions = 0; ; extensions++) {
      long before = partialFrameBytes.get();
      try {
        return response.get(timeoutMs, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        if (partialFrameBytes.get() == before || extensions == MAX_TIMEOUT_EXTENSIONS) {
          throw e;
        }
      }
    }
  }

  private synchronized void write(int id, OutboundRequest request) {
    ByteBuffer head =
        ClientFrameCodec.head(
            request.code(),
            id,
            0,
            signer == null ? request.fields() : signer.fieldsOf(request),
            request.body().length);
    try {
      out.write(head.array(), head.arrayOffset(), head.limit());
      out.write(request.body());
      out.flush();
    } catch (IOException e) {
      close(e);
    }
  }

  /** Sends a request that the server answers at once, and returns the successful response. */
  InboundFrame request(OutboundRequest request) {
    return require(call(request, 0));
  }

  /**
   * Returns the response if its code is SUCCESS, and otherwise throws a {@link BrokerException}.
   */
  InboundFrame require(InboundFrame response) {
    if (response.code() == ProtocolCodes.SUCCESS) {
      return response;
    }
    ErrorCode code =
        switch (response.code()) {
          case ProtocolCodes.SUBSCRIPTION_NOT_LATEST -> LinkEndpoint.STALE_SESSION;
          case ProtocolCodes.BUSY, ProtocolCodes.FLOW_CONTROL -> ErrorCode.OVERLOADED;
          case ProtocolCodes.NOT_SERVING, ProtocolCodes.SYSTEM_ERROR -> ErrorCode.NOT_SERVING;
          case ProtocolCodes.MESSAGE_ILLEGAL -> ErrorCode.MESSAGE_ILLEGAL;
          default -> ErrorCode.ILLEGAL_OPERATION;
        };
    throw new BrokerException(
        code, address + " responded: " + LinkLimits.printable(response.remark()), "");
  }

  /** Returns the address of each broker that has the topic, by broker name. */
  SortedMap<String, String> brokersOf(String topic) {
    JsonElement route =
        request(new OutboundRequest(ProtocolCodes.ROUTE).with("topic", topic)).jsonElement();
    SortedMap<String, String> brokers = new TreeMap<>();
    route
        .get("brokerDatas")
        .items()
        .forEach(
            it -> brokers.put(it.get("brokerName").text(), it.get("brokerAddrs").get("0").text()));
    return brokers;
  }

  private BrokerException unavailable(IOException cause) {
    String remedy =
        cause instanceof SSLHandshakeException
            ? "Check that the other server has a TLS certificate for this host name, that the link's tls-authority has issued it, and that this machine's clock is set."
            : "";
    return new BrokerException(
        ErrorCode.NOT_SERVING, "no connection to " + address + ": " + cause, remedy, cause);
  }

  boolean isOpen() {
    return !closed.isDone();
  }

  /** Runs a non-blocking task when the connection has closed. */
  void whenClosed(Runnable task) {
    var _ = closed.thenRun(task);
  }

  @Override
  public void close() {
    close(new IOException("the connection was closed"));
  }

  private void close(IOException cause) {
    closed.complete(cause);
    try {
      socket.close();
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
    pending.values().forEach(it -> it.completeExceptionally(cause));
  }
}
