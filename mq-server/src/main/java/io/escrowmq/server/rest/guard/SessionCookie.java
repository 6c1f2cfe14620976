package io.escrowmq.server.rest.guard;

import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Optional;
import org.springframework.http.ResponseCookie;
import org.springframework.web.util.WebUtils;

/**
 * The cookie that identifies a browser's session. It is hidden from scripts and is not sent with
 * cross-site requests.
 */
final class SessionCookie {

  static final String NAME = "escrowmq_session";

  private SessionCookie() {}

  /** Returns the session id of a request; empty if there is none. */
  static Optional<String> of(HttpServletRequest request) {
    return Optional.ofNullable(WebUtils.getCookie(request, NAME)).map(Cookie::getValue);
  }

  /** Returns the Set-Cookie value for the response to a login. */
  static String set(HttpServletRequest request, String id) {
    return with(request, id).build().toString();
  }

  /** Returns the Set-Cookie value for the response to a logout. */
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
