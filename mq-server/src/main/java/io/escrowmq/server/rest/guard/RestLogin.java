package io.escrowmq.server.rest.guard;

import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.sessions.Session;
import io.escrowmq.server.sessions.Sessions;
import io.escrowmq.spi.protocol.http.BasicLogin;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Principal;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;

/**
 * Finds out who sends a request: by name and secret (HTTP Basic), or by the cookie of a session.
 * What a request by cookie changes, it has to confirm by a header that pages of other sites cannot
 * send.
 */
@Component
record RestLogin(Logins logins, Sessions sessions) {

  /** Where the session is left that a request belongs to. */
  static final String SESSION = "io.escrowmq.session";

  /** The header that confirms a change. */
  static final String CSRF = "X-CSRF-Token";

  private static final Set<String> HARMLESS = Set.of("GET", "HEAD", "OPTIONS", "TRACE");

  /**
   * The request with its user in it.
   *
   * @throws ApiException if it says nobody's name, or a wrong one; headers that belong to the
   *     refusal are in the response
   */
  HttpServletRequest known(
      HttpServletRequest request, HttpServletResponse response, Authority authority) {
    String basic = request.getHeader(HttpHeaders.AUTHORIZATION);
    Optional<String> id = basic == null ? SessionCookie.of(request) : Optional.empty();
    if (id.isEmpty()) {
      return with(user(BasicLogin.of(basic), request, response, authority), request);
    }
    Session session =
        sessions
            .use(id.get(), authority)
            .orElseThrow(() -> {
              // Not "Basic": a browser would ask for a name and a secret by itself.
              response.setHeader(HttpHeaders.WWW_AUTHENTICATE, "Session realm=\"EscrowMQ\"");
              return new ApiException(
                  HttpStatus.UNAUTHORIZED,
                  "NOT_AUTHENTICATED",
                  "This session has ended",
                  "Log in again: POST /api/v1/session.");
            });
    requireConfirmed(request, session);
    Principal now = authority.principal(session.user().name()).orElse(session.user());
    request.setAttribute(SESSION, session);
    return with(now, new ByName(request, BasicLogin.header(now.name(), session.secret())));
  }

  /**
   * The user of this name, if the secret is right and not tried too often.
   *
   * @throws ApiException if not; headers that belong to the refusal are in the response
   */
  Principal user(
      BasicLogin login,
      HttpServletRequest request,
      HttpServletResponse response,
      Authority authority) {
    Duration pause = logins.pause(request, login);
    if (pause.isPositive()) {
      long seconds = pause.toSeconds() + 1;
      response.setHeader(HttpHeaders.RETRY_AFTER, Long.toString(seconds));
      throw new ApiException(
          HttpStatus.TOO_MANY_REQUESTS,
          "TOO_MANY_LOGINS",
          "Too many log-ins with this name were refused from this address",
          "Correct the name and the secret, and try again in " + seconds + " s.");
    }
    Optional<Principal> user = login.user(authority);
    logins.tried(request, login, user.isPresent());
    return user.orElseThrow(() -> {
      response.setHeader(HttpHeaders.WWW_AUTHENTICATE, challenge(request));
      return new ApiException(
          HttpStatus.UNAUTHORIZED,
          "NOT_AUTHENTICATED",
          "This server asks who its users are: the name or the secret is missing or wrong",
          "Send HTTP Basic authentication (command line: MQ_USER and MQ_SECRET).");
    });
  }

  /** A page's own requests must not make the browser ask for a name and a secret. */
  private static String challenge(HttpServletRequest request) {
    String mode = request.getHeader("Sec-Fetch-Mode");
    boolean ofPage =
        (mode != null && !mode.equals("navigate")) || request.getHeader("X-Requested-With") != null;
    return ofPage || request.getServletPath().equals(SessionController.PATH)
        ? "Session realm=\"EscrowMQ\""
        : "Basic realm=\"EscrowMQ\", charset=\"UTF-8\"";
  }

  private static void requireConfirmed(HttpServletRequest request, Session session) {
    String said = request.getHeader(CSRF);
    if (!HARMLESS.contains(request.getMethod()) && !isSame(said, session.csrf())) {
      throw new ApiException(
          HttpStatus.FORBIDDEN,
          "NOT_CONFIRMED",
          "A request by cookie that changes something needs the header " + CSRF,
          "Send the member 'csrf' of GET " + SessionController.PATH + " in it.");
    }
  }

  private static boolean isSame(@Nullable String said, String known) {
    return said != null
        && MessageDigest.isEqual(
            said.getBytes(StandardCharsets.UTF_8), known.getBytes(StandardCharsets.UTF_8));
  }

  private static HttpServletRequest with(Principal user, HttpServletRequest request) {
    request.setAttribute(RestCaller.PRINCIPAL, user);
    return request;
  }

  /** The request as if it had said name and secret: so it can be passed on to another server. */
  private static final class ByName extends HttpServletRequestWrapper {

    private final String authorization;

    ByName(HttpServletRequest request, String authorization) {
      super(request);
      this.authorization = authorization;
    }

    @Override
    public String getHeader(String name) {
      return name.equalsIgnoreCase(HttpHeaders.AUTHORIZATION)
          ? authorization
          : super.getHeader(name);
    }
  }
}
