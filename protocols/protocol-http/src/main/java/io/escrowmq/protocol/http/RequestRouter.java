package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.protocol.http.alibaba.SignedLogin;
import io.escrowmq.protocol.http.content.ContentEncoding;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.net.BrowserRequest;
import io.escrowmq.protocol.net.PeerFaultLog;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ClientSoftware;
import io.escrowmq.spi.protocol.access.ForeignText;
import io.escrowmq.spi.protocol.http.BasicLogin;
import io.escrowmq.spi.protocol.http.LoginPace;
import io.escrowmq.spi.protocol.http.PageRules;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Authenticates, routes and validates a request before its body is read. Never blocks. Thread-safe.
 */
final class RequestRouter {

  private static final int MAX_NAME_CHARS = 64;

  private final HttpListenerContext node;
  private final RouteTable routes;
  private final PageRules pages;
  private final LoginPace loginThrottle;

  RequestRouter(HttpListenerContext node, RouteTable routes) {
    this.node = node;
    this.routes = routes;
    this.pages = node.settings().port().pages(node.context().services().authority().enforced());
    this.loginThrottle = new LoginPace(node.context().time());
  }

  /**
   * Authenticates and validates the request, and finds its route.
   *
   * @param open false once the client no longer waits for the response
   * @throws HttpProblemException if the request is rejected
   */
  RoutedRequest receive(HttpRequest head, HttpConnection connection, BooleanSupplier open) {
    if (node.traffic().requests().isClosed()) {
      throw new HttpRequestException(
              503, "NOT_SERVING", "The server is shutting down", "Retry when the server is back.")
          .with("Retry-After", "5");
    }
    refuseMalformed(head);
    HttpCaller caller;
    if (routes.isPublic(head.uri())) {
      caller =
          new HttpCaller(
              connection.remoteAddress(), "", Optional.empty(), node.context().services(), open);
    } else {
      checkBrowserRequest(head);
      caller = caller(head, connection, open);
    }
    RoutedRequest request = routes.find(head.method().name(), head.uri(), head.headers(), caller);
    refuseUnsupportedBody(head);

    return request;
  }

  /** Rejects requests that HTTP forbids but the codec accepts (RFC 9112, sections 3.2 and 6.1). */
  private static void refuseMalformed(HttpRequest head) {
    List<String> hosts = head.headers().getAll(HttpHeaderNames.HOST);
    boolean named = !hosts.isEmpty() || head.protocolVersion().equals(HttpVersion.HTTP_1_0);
    if (!named || hosts.stream().distinct().count() > 1) {
      throw new HttpRequestException(
          400,
          "INVALID_REQUEST",
          "The request has " + hosts.size() + " 'Host' headers, but must have exactly one",
          "Send one Host header with the server's host name.");
    }
    if (!hasKnownLength(head)) {
      throw new HttpRequestException(
          501,
          "ENCODING_NOT_SUPPORTED",
          "The body has the transfer encoding "
              + String.join(", ", head.headers().getAll(HttpHeaderNames.TRANSFER_ENCODING))
              + ", which this server does not decode",
          "Send the body unencoded, either with a Content-Length or chunked.");
    }
  }

  /**
   * Returns whether the end of the body, and so the start of the next request, can be determined.
   */
  static boolean hasKnownLength(HttpRequest head) {
    return head.headers().getAll(HttpHeaderNames.TRANSFER_ENCODING).stream()
        .allMatch(HttpHeaderValues.CHUNKED::contentEqualsIgnoreCase);
  }

  private void checkBrowserRequest(HttpRequest head) {
    Optional<PageRules.Refusal> refusal =
        new BrowserRequest(head.method().name(), head.headers()::get).refusal(pages);
    if (refusal.isPresent()) {
      PageRules.Refusal why = refusal.get();
      throw new HttpRequestException(403, why.code(), why.detail(), why.hint());
    }
  }

  private void refuseUnsupportedBody(HttpRequest head) {
    if (ContentEncoding.of(head.headers()).isPresent() && AlibabaRoutes.isFor(head)) {
      throw ContentEncoding.unsupported(
          head.headers().get(HttpHeaderNames.CONTENT_ENCODING), "Send the body uncompressed.");
    }
    long maxBytes = node.settings().limits().requestBytes();
    if (HttpUtil.getContentLength(head, 0L) > maxBytes) {
      throw tooLong(maxBytes);
    }
  }

  static HttpRequestException tooLong(long maxBytes) {
    return new HttpRequestException(
        413,
        "TOO_LONG",
        "The request's body, after any decompression, is longer than the "
            + maxBytes
            + " bytes that are allowed ("
            + HttpSettings.PREFIX
            + ".max-request-size)",
        "Send a smaller request.");
  }

  private HttpCaller caller(HttpRequest head, HttpConnection connection, BooleanSupplier open) {
    BrokerServices services = node.context().services();
    InetSocketAddress from = connection.remoteAddress();
    Optional<Caller> caller = Optional.empty();
    if (services.authority().enforced()) {
      Principal user = user(head, connection, services.authority());
      Caller known =
          Caller.of(user, from.getAddress(), why -> report(PeerFaultLog.Kind.ACCESS, from, why));
      caller = Optional.of(known);
      services = services.as(known);
    }
    return new HttpCaller(from, software(head.headers()), caller, services, open);
  }

  private Principal user(HttpRequest head, HttpConnection connection, Authority authority) {
    Optional<SignedLogin> signed = AlibabaRoutes.login(head, node.context().time().nowMs());
    if (signed.isPresent()) {
      SignedLogin login = signed.get();
      Principal user = login(login.name(), login.user(authority), connection.remoteAddress());
      connection.loggedIn(SignedLogin.NO_HEADER, user);
      return user;
    }
    String header = head.headers().get(HttpHeaderNames.AUTHORIZATION, "");
    return connection
        .cachedUser(header, authority)
        .orElseGet(() -> {
          BasicLogin login = BasicLogin.of(header);
          Principal user = login(login.name(), login.user(authority), connection.remoteAddress());
          connection.loggedIn(header, user);
          return user;
        });
  }

  /**
   * Completes a login, subject to the rate limit on failed logins. The limit also applies to a
   * correct secret; otherwise an immediate success would reveal that the secret is correct.
   */
  private Principal login(String name, Optional<Principal> user, InetSocketAddress from) {
    Duration pause = name.isEmpty() ? Duration.ZERO : loginThrottle.pause(from.getAddress(), name);
    if (pause.isPositive()) {
      long seconds = pause.toSeconds() + 1;
      throw new HttpRequestException(
              429,
              "TOO_MANY_LOGINS",
              "Too many logins with this name have failed from this address",
              "Correct the name and the secret, and try again in " + seconds + " s.")
          .with("Retry-After", Long.toString(seconds));
    }
    if (user.isPresent()) {
      loginThrottle.accepted(from.getAddress(), name);
      return user.get();
    }
    if (!name.isEmpty()) {
      loginThrottle.refused(from.getAddress(), name);
    }
    report(
        PeerFaultLog.Kind.LOGIN,
        from,
        name.isEmpty()
            ? "it sent no credentials"
            : "user '"
                + name.substring(0, Math.min(name.length(), MAX_NAME_CHARS))
                + "' is unknown or has a different secret");
    throw new HttpRequestException(
            401,
            "NOT_AUTHENTICATED",
            "This server requires authentication: the name or the secret is missing or wrong",
            "Send HTTP Basic authentication; curl does that with -u NAME:SECRET.")
        .with("WWW-Authenticate", "Basic realm=\"EscrowMQ\", charset=\"UTF-8\"");
  }

  private void report(PeerFaultLog.Kind kind, InetSocketAddress from, String refusal) {
    node.traffic().count(TrafficMetric.ACCESS_DENIED_TOTAL);
    node.faults().report(kind, from, ForeignText.inOneLine(refusal));
  }

  /** Describes the first product in the User-Agent header, such as {@code curl/8.5.0}. */
  private static String software(HttpHeaders headers) {
    String agent = headers.get(HttpHeaderNames.USER_AGENT, "");
    int end = agent.indexOf(' ');
    String product = ForeignText.inOneLine(end < 0 ? agent : agent.substring(0, end));
    int slash = product.indexOf('/');
    boolean named = slash > 0 && product.length() <= MAX_NAME_CHARS;
    return new ClientSoftware(
            "HTTP",
            named ? product.substring(0, slash) : ClientSoftware.UNKNOWN,
            named ? product.substring(slash + 1) : ClientSoftware.UNKNOWN)
        .text();
  }
}
