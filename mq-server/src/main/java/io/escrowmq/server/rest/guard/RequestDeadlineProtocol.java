package io.escrowmq.server.rest.guard;

import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.apache.coyote.Constants;
import org.apache.coyote.Processor;
import org.apache.coyote.http11.Http11NioProtocol;
import org.apache.coyote.http11.Http11Processor;
import org.apache.tomcat.util.net.AbstractEndpoint.Handler.SocketState;
import org.apache.tomcat.util.net.SocketWrapperBase;
import org.jspecify.annotations.Nullable;

/**
 * HTTP/1.1 with deadlines for requests. Tomcat only limits the time between two reads, so a client
 * that sends an occasional byte could keep its connection forever. This class closes connections
 * whose headers take too long, and connections that are still sending the body of a request that
 * already has its response. For bodies that are being read, see {@link BodyLimitFilter}.
 */
public final class RequestDeadlineProtocol extends Http11NioProtocol {

  /** The time allowed from a request's first byte to the end of its headers. */
  static final Duration HEADER_TIMEOUT = Duration.ofSeconds(30);

  /** The time allowed for the rest of a body after the response is sent. */
  private static final Duration BODY_DRAIN_TIMEOUT = Duration.ofSeconds(10);

  private static final long CHECK_INTERVAL_MS = 2_000;
  private static final long NOT_BEGUN = -1;

  private final TimeSource time;
  private final Set<DeadlineProcessor> open = ConcurrentHashMap.newKeySet();
  private @Nullable ScheduledFuture<?> deadlineTask;

  /** Called by Tomcat, which instantiates this class by name. */
  public RequestDeadlineProtocol() {
    this(TimeSource.system());
  }

  RequestDeadlineProtocol(TimeSource time) {
    this.time = time;
  }

  @Override
  protected Processor createProcessor() {
    return new DeadlineProcessor();
  }

  @Override
  public void start() throws Exception {
    super.start();
    deadlineTask =
        getUtilityExecutor()
            .scheduleWithFixedDelay(
                this::closeOverdueConnections,
                CHECK_INTERVAL_MS,
                CHECK_INTERVAL_MS,
                TimeUnit.MILLISECONDS);
  }

  @Override
  public void stop() throws Exception {
    if (deadlineTask != null) {
      deadlineTask.cancel(false);
    }
    super.stop();
  }

  private void closeOverdueConnections() {
    long now = time.nanos();
    open.forEach(request -> request.closeIfLate(now));
  }

  /** Processes the requests of one connection in sequence, and tracks their deadlines. */
  private final class DeadlineProcessor extends Http11Processor {

    private volatile @Nullable SocketWrapperBase<?> connection;

    /**
     * Whether the connection waits for the rest of a request's headers. No thread processes the
     * request during that wait.
     */
    private volatile boolean awaitingHeaders;

    /**
     * When the wait for the rest of a body began, or 0 if there is no such wait. Used only by the
     * checking thread.
     */
    private long drainingSinceNanos;

    DeadlineProcessor() {
      super(RequestDeadlineProtocol.this, RequestDeadlineProtocol.this.getAdapter());
    }

    @Override
    public SocketState service(SocketWrapperBase<?> socket) throws IOException {
      awaitingHeaders = false;
      connection = socket;
      open.add(this);
      SocketState state = SocketState.CLOSED;
      try {
        state = super.service(socket);
        return state;
      } finally {
        awaitingHeaders = state == SocketState.LONG && !isAsync();
        if (!awaitingHeaders) {
          open.remove(this);
          connection = null;
        }
      }
    }

    private void closeIfLate(long now) {
      SocketWrapperBase<?> socket = connection;
      if (socket == null || socket.isClosed()) {
        open.remove(this);
        return;
      }
      if (awaitingHeaders ? hasLateHeaders(now) : hasLateBody(now)) {
        open.remove(this);
        socket.close();
      }
    }

    private boolean hasLateHeaders(long now) {
      long begun = getRequest().getStartTimeNanos();
      return begun != NOT_BEGUN && now - begun > HEADER_TIMEOUT.toNanos();
    }

    private boolean hasLateBody(long now) {
      if (getRequest().getRequestProcessor().getStage() != Constants.STAGE_ENDINPUT) {
        drainingSinceNanos = 0;
        return false;
      }
      drainingSinceNanos = drainingSinceNanos == 0 ? now : drainingSinceNanos;
      return now - drainingSinceNanos > BODY_DRAIN_TIMEOUT.toNanos();
    }
  }
}
