package io.escrowmq.server.rest.guard;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.node.RunningServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.ServerVersion;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.ForApplications;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.sessions.LoginSession;
import io.escrowmq.server.sessions.LoginSessionStore;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.http.BasicLogin;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.storage.OwnCommand;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Login and logout for browsers, and information about the caller. */
@RestController
@ForApplications
@AnsweredBy(AnsweredBy.RouteTarget.THIS_SERVER)
@RequestMapping(SessionController.PATH)
record SessionController(
    NodeLifecycle lifecycle,
    RestAuthenticator login,
    LoginSessionStore sessions,
    ServerVersion version) {

  static final String PATH = "/api/v1/session";

  /** A user's name and secret. */
  record LoginWish(@Nullable String user, @Nullable String secret) {

    /** Omits the secret. */
    @Override
    public String toString() {
      return "LoginWish[" + user + "]";
    }
  }

  /**
   * The caller's identity and roles.
   *
   * @param user absent if the server does not authenticate users
   * @param asked whether this server authenticates users
   * @param csrf the token that this session's modifying requests need in the header {@code
   *     X-CSRF-Token}; absent without a session
   * @param command the name of the command line client on the server's machine
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record SessionView(
      @Nullable String user,
      Set<Role> roles,
      boolean asked,
      @Nullable String csrf,
      String cluster,
      String broker,
      String version,
      String command) {}

  /** Logs in. Subsequent requests are authenticated by a cookie. */
  @PostMapping
  SessionView logIn(
      @RequestBody LoginWish credentials,
      HttpServletRequest request,
      HttpServletResponse response) {
    RunningServer running = lifecycle.require();
    if (!running.services().authority().enforced()) {
      return view(running, null, null);
    }
    String name = credentials.user();
    String secret = credentials.secret();
    if (name == null || name.isBlank() || secret == null) {
      throw ApiException.invalid(
          "A login needs a name and a secret", "Send {\"user\":\"ann\",\"secret\":\"...\"}.");
    }
    Principal user =
        login.user(
            new BasicLogin(name, Optional.of(secret)),
            request,
            response,
            running.services().authority());
    SessionCookie.of(request).ifPresent(sessions::end);
    LoginSessionStore.Opened opened = sessions.open(user, new Secret(secret));
    response.addHeader(HttpHeaders.SET_COOKIE, SessionCookie.set(request, opened.id()));
    return view(running, user, opened.session().csrf());
  }

  /** Returns the caller's identity and roles. */
  @GetMapping
  SessionView session(HttpServletRequest request) {
    Principal user =
        request.getAttribute(RestCaller.PRINCIPAL) instanceof Principal known ? known : null;
    String csrf =
        request.getAttribute(RestAuthenticator.SESSION) instanceof LoginSession session
            ? session.csrf()
            : null;
    return view(lifecycle.require(), user, csrf);
  }

  /** Logs out. */
  @DeleteMapping
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void logOut(HttpServletRequest request, HttpServletResponse response) {
    SessionCookie.of(request).ifPresent(sessions::end);
    response.addHeader(HttpHeaders.SET_COOKIE, SessionCookie.removed(request));
  }

  private SessionView view(RunningServer running, @Nullable Principal user, @Nullable String csrf) {
    BrokerIdentity identity = running.services().identity();
    return new SessionView(
        user == null ? null : user.name(),
        user == null ? EnumSet.allOf(Role.class) : user.roles(),
        running.services().authority().enforced(),
        csrf,
        identity.cluster(),
        identity.name(),
        version.text(),
        OwnCommand.here());
  }
}
