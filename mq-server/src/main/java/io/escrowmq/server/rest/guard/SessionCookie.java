package io.escrowmq.server.rest.guard;

import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Optional;
import org.springframework.http.ResponseCookie;
import org.springframework.web.util.WebUtils;

/**
 * The cookie by which a browser shows its session: not for scripts, not for requests that pages of
 * other sites cause.
 */
final class SessionCookie {

  static final String NAME = "escrowmq_session";

  private SessionCookie() {}

  /** The id that a request shows; empty if it shows none. */
  static Optional<String> of(HttpServletRequest request) {
    return Optional.ofNullable(WebUtils.getCookie(request, NAME)).map(Cookie::getValue);
  }

  /** For the answer to a log-in. */
  static String set(HttpServletRequest request, String id) {
    return with(request, id).build().toString();
  }

  /** For the answer to a log-out. */
  static String removed(HttpServletRequest request) {
    return with(request, "").maxAge(Duration.ZERO).build().toString();
  }

  private static ResponseCookie.ResponseCookieBuilder with(HttpServletRequest request, String id) {
    return ResponseCookie.from(NAME, id)
        .path("/")
        .httpOnly(true)
        .secure(request.isSecure())
        .sameSite("Strict");
  }
}
