package io.escrowmq.clienttests.console;

import com.nimbusds.oauth2.sdk.ErrorObject;
import com.nimbusds.oauth2.sdk.OAuth2Error;
import com.nimbusds.oauth2.sdk.TokenRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import no.nav.security.mock.oauth2.MockOAuth2Server;
import no.nav.security.mock.oauth2.OAuth2Config;
import no.nav.security.mock.oauth2.OAuth2Exception;
import no.nav.security.mock.oauth2.http.MockWebServerWrapper;
import no.nav.security.mock.oauth2.http.OAuth2HttpRequest;
import no.nav.security.mock.oauth2.http.OAuth2HttpResponse;
import no.nav.security.mock.oauth2.http.Route;
import no.nav.security.mock.oauth2.http.Ssl;
import no.nav.security.mock.oauth2.http.SslKeystore;
import no.nav.security.mock.oauth2.token.OAuth2TokenCallback;
import no.nav.security.mock.oauth2.token.OAuth2TokenProvider;
import okhttp3.Headers;

/**
 * The OpenID provider mock-oauth2-server, with claims in the form of Keycloak's. The provider
 * checks PKCE, and replaces a refresh token at each use.
 */
final class OpenIdServer implements AutoCloseable {

  /** Has a dot, as ids of clients often do. */
  static final String CLIENT = "mq.bank";

  static final String GROUPS_CLAIM = "resource_access." + CLIENT + ".roles";
  private static final String REALM = "staff";

  private final OAuth2TokenProvider tokens = new OAuth2TokenProvider();
  private final MockOAuth2Server server;
  private final TcpGate gate;
  private final String issuer;
  private volatile Map<String, Object> account = Map.of();
  private volatile List<String> audience = List.of("account", CLIENT);

  private volatile Function<TokenRequest, ErrorObject> errors = request -> null;

  /** Serves HTTPS if there is an authority. */
  OpenIdServer(Path folder, PrivateAuthority authority) throws IOException {
    // The provider's own page loads fonts from another site.
    Path page =
        Files.writeString(
            folder.resolve("provider.html"),
            "<!DOCTYPE html><h1>Staff sign-in</h1><form method=post><input name=username></form>");
    Ssl tls = authority == null ? null : new Ssl(new SslKeystore("", authority.identity()));
    server =
        new MockOAuth2Server(
            new OAuth2Config(
                true,
                page.toString(),
                null,
                true,
                tokens,
                Set.of(new CurrentAccount()),
                new MockWebServerWrapper(tls)),
            new FailingRoute());
    server.start(InetAddress.getLoopbackAddress(), 0);
    gate = new TcpGate(server.baseUrl().port());
    issuer = (tls == null ? "http" : "https") + "://localhost:" + gate.port() + "/" + REALM;
  }

  TcpGate gate() {
    return gate;
  }

  String issuer() {
    return issuer;
  }

  /** Sets the name and the roles in the tokens of all further logins and refreshes. */
  void setAccount(String name, String... roles) {
    account = claims(name, roles);
    errors = request -> null;
    audience = List.of("account", CLIENT);
  }

  /** Sets the audience of access tokens, until the next {@link #setAccount}. */
  void setAudience(String only) {
    audience = List.of(only);
  }

  /** Makes all tokens expired, until the next {@link #setAccount}. */
  void expireTokens() {
    long past = Instant.now().minusSeconds(120).getEpochSecond();
    Map<String, Object> expired = new HashMap<>(account);
    expired.putAll(Map.of("iat", past - 60, "nbf", past - 60, "exp", past));
    account = expired;
  }

  /**
   * Fails each token request for which the function returns an error, until the next {@link
   * #setAccount}.
   */
  void failRequests(Function<TokenRequest, ErrorObject> errorOrNull) {
    errors = errorOrNull;
  }

  /** Makes the provider refuse codes and refresh tokens. */
  void disableAccount() {
    account = Map.of();
  }

  /** Returns an access token that is valid for an hour. */
  String token(String name, String... roles) {
    return token(claims(name, roles), Map.of());
  }

  /** Returns an access token in which some claims are replaced. */
  String token(Map<String, Object> claims, Map<String, Object> replaced) {
    return token(claims, replaced, REALM);
  }

  /** Returns an access token that is signed with the key of this realm. */
  String token(Map<String, Object> claims, Map<String, Object> replaced, String realm) {
    Map<String, Object> all = new HashMap<>(claims);
    all.putAll(Map.of("iss", issuer, "sub", "f81d4fae", "aud", List.of("account", CLIENT)));
    all.putAll(replaced);
    return tokens.jwt(all, Duration.ofHours(1), realm).serialize();
  }

  static Map<String, Object> claims(String name, String... roles) {
    return Map.of(
        "preferred_username",
        name,
        "resource_access",
        Map.of(CLIENT, Map.of("roles", List.of(roles))));
  }

  @Override
  public void close() throws IOException {
    gate.close();
    server.shutdown();
  }

  /** Responds before the provider uses up the refresh token. */
  private final class FailingRoute implements Route {

    @Override
    public boolean match(OAuth2HttpRequest request) {
      return request.getUrl().encodedPath().endsWith("/token") && error(request) != null;
    }

    @Override
    public OAuth2HttpResponse invoke(OAuth2HttpRequest request) {
      ErrorObject error = error(request);
      String body = error.getCode() == null ? "<h1>Error</h1>" : error.toJSONObject().toString();
      return new OAuth2HttpResponse(
          Headers.of("Content-Type", "application/json"), error.getHTTPStatusCode(), body, null);
    }

    private ErrorObject error(OAuth2HttpRequest request) {
      return errors.apply(request.asNimbusTokenRequest());
    }
  }

  private final class CurrentAccount implements OAuth2TokenCallback {

    @Override
    public String issuerId() {
      return REALM;
    }

    @Override
    public String subject(TokenRequest request) {
      return "f81d4fae";
    }

    @Override
    public String typeHeader(TokenRequest request) {
      return "JWT";
    }

    @Override
    public List<String> audience(TokenRequest request) {
      return audience;
    }

    @Override
    public Map<String, Object> addClaims(TokenRequest request) {
      Map<String, Object> claims = account;
      if (claims.isEmpty()) {
        throw new OAuth2Exception(OAuth2Error.INVALID_GRANT, "the account is disabled");
      }
      return claims;
    }

    @Override
    public long tokenExpiry() {
      return Duration.ofHours(1).toSeconds();
    }
  }
}
