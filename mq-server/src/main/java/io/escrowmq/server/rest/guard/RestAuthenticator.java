package io.escrowmq.server.rest.guard;

import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.sessions.LoginSession;
import io.escrowmq.server.sessions.LoginSessionStore;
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
 * Authenticates a request by name and secret (HTTP Basic) or by a session cookie. A modifying
 * request that uses the cookie must also carry a CSRF header, which pages of other sites cannot
 * send.
 */
@Component
record RestAuthenticator(LoginAttemptTracker logins, LoginSessionStore sessions) {

  /** The request attribute with the request's session. */
  static final String SESSION = "io.escrowmq.session";

  /** The header with the CSRF token. */
  static final String CSRF = "X-CSRF-Token";

  private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS", "TRACE");

  /**
   * Returns the request with its authenticated user.
   *
   * @throws ApiException if the credentials are missing or wrong; the headers for the rejection are
   *     already set on the response
   */
  HttpServletRequest authenticate(
      HttpServletRequest request, HttpServletResponse response, Authority authority) {
    String basic = request.getHeader(HttpHeaders.AUTHORIZATION);
    Optional<String> id = basic == null ? SessionCookie.of(request) : Optional.empty();
    if (id.isEmpty()) {
      return withPrincipal(user(BasicLogin.of(basic), request, response, authority), request);
    }
    LoginSession session =
        sessions
            .use(id.get(), authority)
            .orElseThrow(() -> {
              // Not "Basic", which would make a browser show its own login dialog.
              response.setHeader(HttpHeaders.WWW_AUTHENTICATE, "Session realm=\"EscrowMQ\"");
              return new ApiException(
                  HttpStatus.UNAUTHORIZED,
                  "NOT_AUTHENTICATED",
                  "This session has ended",
                  "Log in again: POST /api/v1/session.");
            });
    requireCsrfToken(request, session);
    Principal now = authority.principal(session.user().name()).orElse(session.user());
    request.setAttribute(SESSION, session);
    return withPrincipal(
        now, new BasicAuthRequest(request, BasicLogin.header(now.name(), session.secret())));
  }

  /**
   * Returns the user if the secret is correct and there were not too many failed attempts.
   *
   * @throws ApiException otherwise; the headers for the rejection are already set on the response
   */
  Principal user(
      BasicLogin login,
      HttpServletRequest request,
      HttpServletResponse response,
      Authority authority) {
    Duration pause = logins.retryDelay(request, login);
    if (pause.isPositive()) {
      long seconds = pause.toSeconds() + 1;
      response.setHeader(HttpHeaders.RETRY_AFTER, Long.toString(seconds));
      throw new ApiException(
          HttpStatus.TOO_MANY_REQUESTS,
          "TOO_MANY_LOGINS",
          "Too many failed logins with this name from this address",
          "Correct the name and the secret, and try again in " + seconds + " s.");
    }
    Optional<Principal> user = login.user(authority);
    logins.recordAttempt(request, login, user.isPresent());
    return user.orElseThrow(() -> {
      response.setHeader(HttpHeaders.WWW_AUTHENTICATE, challenge(request));
      return new ApiException(
          HttpStatus.UNAUTHORIZED,
          "NOT_AUTHENTICATED",
          "This server requires authentication: the name or the secret is missing or wrong",
          "Send HTTP Basic authentication (command line: MQ_USER and MQ_SECRET).");
    });
  }

  /**
   * Returns the authentication challenge. Requests from a page's scripts must not trigger the
   * browser's login dialog.
   */
  private static String challenge(HttpServletRequest request) {
    String mode = request.getHeader("Sec-Fetch-Mode");
    boolean fromScript =
        (mode != null && !mode.equals("navigate")) || request.getHeader("X-Requested-With") != null;
    return fromScript || request.getServletPath().equals(SessionController.PATH)
        ? "Session realm=\"EscrowMQ\""
        : "Basic realm=\"EscrowMQ\", charset=\"UTF-8\"";
  }

  private static void requireCsrfToken(HttpServletRequest request, LoginSession session) {
    String presented = request.getHeader(CSRF);
    if (!SAFE_METHODS.contains(request.getMethod()) && !isSame(presented, session.csrf())) {
      throw new ApiException(
          HttpStatus.FORBIDDEN,
          "NOT_CONFIRMED",
          "A modifying request that is authenticated by the session cookie needs the header "
              + CSRF,
          "Set the header to the 'csrf' value from GET " + SessionController.PATH + ".");
    }
  }

  private static boolean isSame(@Nullable String presented, String known) {
    return presented != null
        && MessageDigest.isEqual(
            presented.getBytes(StandardCharsets.UTF_8), known.getBytes(StandardCharsets.UTF_8));
  }

  private static HttpServletRequest withPrincipal(Principal user, HttpServletRequest request) {
    request.setAttribute(RestCaller.PRINCIPAL, user);
    return request;
  }

  /**
   * Presents the request as if it used Basic authentication, so that it can be forwarded to another
   * server.
   */
  private static final class BasicAuthRequest extends HttpServletRequestWrapper {

    private final String authorization;

    BasicAuthRequest(HttpServletRequest request, String authorization) {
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
