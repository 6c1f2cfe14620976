package io.escrowmq.server.rest;

import io.escrowmq.http.api.TraceHeaders;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * The user who sent the current request, as authenticated by the package {@code guard}. Also
 * records the reason that the request gives for a change, for the audit log.
 *
 * @param request a proxy for the current thread's request
 */
@Component
public record RestCaller(HttpServletRequest request) {

  /** The request attribute with the authenticated user. */
  public static final String PRINCIPAL = "io.escrowmq.principal";

  /** The request attribute with the operator name that the request supplies. */
  public static final String OPERATOR_NAME = "io.escrowmq.operator";

  /** The request attribute with the reason from the request's body. */
  public static final String REASON = "io.escrowmq.reason";

  /** The request attribute that is true if a server of this cluster has signed the request. */
  public static final String FROM_PEER = "io.escrowmq.from-peer";

  private static final Pattern NAME =
      Pattern.compile("[^@\\s\\p{Cntrl}]{1,60}@[^@\\s\\p{Cntrl}]{1,60}");

  /** Returns the caller, which is anonymous if the server does not authenticate users. */
  public Caller current() {
    return request.getAttribute(PRINCIPAL) instanceof Principal user
        ? Caller.of(user, address(), OmissionNotice.Reason.of(request)::note)
        : Caller.NOBODY;
  }

  /**
   * Returns a {@link ClientConnection} that represents the current request, because the broker's
   * consume calls require a connection.
   */
  public ClientConnection connection() {
    Caller caller = current();
    return new RestConnection(
        new InetSocketAddress(address(), request.getRemotePort()), caller.user().map(_ -> caller));
  }

  private record RestConnection(InetSocketAddress remoteAddress, Optional<Caller> caller)
      implements ClientConnection {

    @Override
    public String id() {
      return "rest-" + remoteAddress.getAddress().getHostAddress() + ":" + remoteAddress.getPort();
    }

    @Override
    public String clientDescription() {
      return "REST API";
    }

    /**
     * Always returns true, because a servlet detects a closed connection only when it writes the
     * response.
     */
    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public boolean push(ServerPush push) {
      return false;
    }
  }

  /** Whether a deny entry restricts the caller's access to topics. */
  public boolean isDeniedTopics() {
    return current().user().filter(Principal::isDeniedTopics).isPresent();
  }

  /** Opens a streamed response, and announces in a header if the response may omit data. */
  public Writer openStreamedResponse(HttpServletResponse response, String type) throws IOException {
    response.setContentType(type);
    response.setCharacterEncoding(StandardCharsets.UTF_8);
    if (isDeniedTopics()) {
      response.setHeader(
          OmissionNotice.HEADER, "data of topics that an ACL entry denies to " + identity());
    }
    return new BufferedWriter(
        new OutputStreamWriter(response.getOutputStream(), StandardCharsets.UTF_8));
  }

  /** Returns the request's trace context, which is stored with the messages that it sends. */
  public TraceHeaders traceHeaders() {
    return TraceHeaders.of(name -> Collections.list(request.getHeaders(name)));
  }

  public InetAddress address() {
    return InetAddress.ofLiteral(request.getRemoteAddr());
  }

  /**
   * Returns the caller's identity for audit records: the authenticated user, if any, and the
   * address.
   */
  public String identity() {
    String address = "rest@" + request.getRemoteAddr();
    return current().user().map(user -> user.name() + ", " + address).orElse(address);
  }

  /**
   * Returns the operator of a manual decision: the authenticated user or, without authentication,
   * the name that the request gives.
   *
   * @param named the name in the request, for example {@code ann@desk-7}
   */
  public String operator(@Nullable String named) {
    if (request.getAttribute(PRINCIPAL) instanceof Principal user) {
      if (named != null && !named.equals(user.name())) {
        throw ApiException.invalid(
            "You are " + user.name() + ", and cannot decide as " + named,
            "Omit 'operator': the authenticated user is the operator.");
      }
      return user.name();
    }
    if (named == null || !NAME.matcher(named).matches()) {
      throw ApiException.invalid(
          "A manual decision must name its operator, because this server does not"
              + " authenticate users",
          "Send 'operator' as name@host, for example {\"operator\":\"ann@desk-7\","
              + "\"reason\":\"ticket 7\"}.");
    }
    request.setAttribute(OPERATOR_NAME, named);
    return named;
  }

  /**
   * Records the reason from the request's body for the current change. A query parameter {@code
   * reason} is recorded automatically.
   */
  public void recordReason(@Nullable String reason) {
    if (reason != null) {
      request.setAttribute(REASON, reason);
    }
  }
}
