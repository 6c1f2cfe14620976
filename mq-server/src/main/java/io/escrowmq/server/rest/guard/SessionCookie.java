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

  /**
   * The cookie with the seed of an unfinished login by OpenID Connect. The seed is the random
   * secret from which the login's state, nonce and code verifier are derived.
   */
  private static final String FLOW = "escrowmq_login";

  private static final Duration FLOW_TIMEOUT = Duration.ofMinutes(15);

  private SessionCookie() {}

  /** Returns the session id of a request; empty if there is none. */
  static Optional<String> of(HttpServletRequest request) {
    return Optional.ofNullable(WebUtils.getCookie(request, NAME)).map(Cookie::getValue);
  }

  /** Returns the Set-Cookie value for the response to a login. */
  static String set(HttpServletRequest request, String id) {
    return with(request, NAME, id).build().toString();
  }

  /** Returns the Set-Cookie value for the response to a logout. */
  static String removed(HttpServletRequest request) {
    return with(request, NAME, "").maxAge(Duration.ZERO).build().toString();
  }

  /** Returns the seed of the request's unfinished login; empty if there is none. */
  static String flowOf(HttpServletRequest request) {
    Cookie cookie = WebUtils.getCookie(request, FLOW);
    return cookie == null ? "" : cookie.getValue();
  }

  /**
   * Returns the Set-Cookie value that stores a login's seed, or removes it if the seed is empty.
   */
  static String setFlow(HttpServletRequest request, String seed) {
    Duration maxAge = seed.isEmpty() ? Duration.ZERO : FLOW_TIMEOUT;
    return with(request, FLOW, seed).maxAge(maxAge).build().toString();
  }

  private static ResponseCookie.ResponseCookieBuilder with(
      HttpServletRequest request, String name, String value) {
    return ResponseCookie.from(name, value)
        .path("/")
        .httpOnly(true)
        .secure(request.isSecure())
        .sameSite("Strict");
  }
}
