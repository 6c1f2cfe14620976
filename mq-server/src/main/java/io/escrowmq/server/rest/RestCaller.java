package io.escrowmq.server.rest;

import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Who makes the current request, as the package {@code guard} found out, and why.
 *
 * @param request stands for the one that the current thread works on
 */
@Component
public record RestCaller(HttpServletRequest request) {

  /** Where a log-in leaves its user. */
  public static final String PRINCIPAL = "io.escrowmq.principal";

  /** Where the name is left that a request gives for itself. */
  public static final String NAMED = "io.escrowmq.operator";

  /** Where the reason is left that is in a request's body. */
  public static final String REASON = "io.escrowmq.reason";

  private static final Pattern NAME =
      Pattern.compile("[^@\\s\\p{Cntrl}]{1,60}@[^@\\s\\p{Cntrl}]{1,60}");

  /** The caller; nobody where nobody is asked. */
  Caller current() {
    return request.getAttribute(PRINCIPAL) instanceof Principal user
        ? Caller.of(user, address(), LeftOut.Reason.of(request)::note)
        : Caller.NOBODY;
  }

  /** Whether an entry keeps the caller from something about topics. */
  public boolean isDeniedTopics() {
    return current().user().filter(Principal::isDeniedTopics).isPresent();
  }

  /** For an answer that is written while it is read: says before that it may lack something. */
  Writer longAnswer(HttpServletResponse response, String type) throws IOException {
    response.setContentType(type);
    response.setCharacterEncoding(StandardCharsets.UTF_8);
    if (isDeniedTopics()) {
      response.setHeader(LeftOut.HEADER, "what is about topics that an entry denies " + identity());
    }
    return new BufferedWriter(
        new OutputStreamWriter(response.getOutputStream(), StandardCharsets.UTF_8));
  }

  public InetAddress address() {
    return InetAddress.ofLiteral(request.getRemoteAddr());
  }

  /** Who asks, for audit records: the user where one is asked for, and the address. */
  public String identity() {
    String address = "rest@" + request.getRemoteAddr();
    return current().user().map(user -> user.name() + ", " + address).orElse(address);
  }

  /**
   * Who decides by hand: the user that was authenticated; where nobody is, the name that the
   * request gives.
   *
   * @param named as the request says, for example {@code ann@desk-7}
   */
  public String operator(@Nullable String named) {
    if (request.getAttribute(PRINCIPAL) instanceof Principal user) {
      if (named != null && !named.equals(user.name())) {
        throw ApiException.invalid(
            "You are " + user.name() + ", and cannot decide as " + named,
            "Leave 'operator' out: the authenticated user is the operator.");
      }
      return user.name();
    }
    if (named == null || !NAME.matcher(named).matches()) {
      throw ApiException.invalid(
          "A decision by hand needs to know who makes it, and this server does not ask its users",
          "Send 'operator' as name@host, for example {\"operator\":\"ann@desk-7\","
              + "\"reason\":\"ticket 7\"}.");
    }
    request.setAttribute(NAMED, named);
    return named;
  }

  /**
   * Says why the current request changes something, if its body does. The parameter {@code reason}
   * counts by itself.
   */
  public void because(@Nullable String reason) {
    if (reason != null) {
      request.setAttribute(REASON, reason);
    }
  }
}
