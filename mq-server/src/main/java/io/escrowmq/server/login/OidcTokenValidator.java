package io.escrowmq.server.login;

import com.nimbusds.jose.jwk.source.RateLimitReachedException;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.settings.OidcSettings;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.security.oauth2.client.oidc.authentication.OidcIdTokenValidator;
import org.springframework.security.oauth2.core.OAuth2Error;
import org.springframework.security.oauth2.core.OAuth2TokenValidator;
import org.springframework.security.oauth2.jwt.BadJwtException;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.security.oauth2.jwt.JwtAudienceValidator;
import org.springframework.security.oauth2.jwt.JwtException;
import org.springframework.security.oauth2.jwt.JwtIssuerValidator;
import org.springframework.security.oauth2.jwt.JwtTimestampValidator;
import org.springframework.security.oauth2.jwt.JwtTypeValidator;

/**
 * Validates the provider's tokens. A person's name and groups always come from the access token,
 * never from the ID token, so they are the same in the console, in the REST API and on every
 * server. Thread-safe.
 */
record OidcTokenValidator(
    OidcSettings settings, OidcProvider provider, ProviderMonitor monitor, TimeSource time) {

  private static final Duration MAX_CLOCK_SKEW = Duration.ofSeconds(30);

  /** Keycloak's values of the claim {@code typ} for tokens that grant no access. */
  private static final Set<String> OTHER_TOKEN_TYPES = Set.of("ID", "Logout", "Refresh", "Offline");

  /** A valid access token. */
  record AccessToken(Principal person, Instant expiresAt) {}

  /**
   * Validates an access token.
   *
   * @throws ApiException if the token is invalid (401), grants no role (403), or cannot be checked
   *     (503)
   */
  AccessToken accessToken(String text) {
    Jwt token = decode(text);
    String issuer = Objects.requireNonNull(settings.issuer());
    require(
        new JwtIssuerValidator(issuer),
        token,
        "has the issuer " + token.getClaims().get("iss"),
        "Get a token from " + issuer + ".");
    String audience = settings.effectiveAudience();
    require(
        new JwtAudienceValidator(audience),
        token,
        "has the audience " + token.getAudience() + ", not " + audience,
        "Make the provider add this audience to access tokens (Keycloak: an audience mapper), or"
            + " correct "
            + OidcSettings.PREFIX
            + "audience.");
    requireAccessTokenType(token);
    Instant expiresAt = requireCurrent(token);
    return new AccessToken(principal(token.getClaims()), expiresAt);
  }

  /**
   * Validates the ID token of a login (OpenID Connect Core, 3.1.3.7).
   *
   * @throws ApiException if the token is invalid or belongs to another login
   */
  void checkIdToken(String text, String nonce) {
    Jwt token = decode(text);
    OidcIdTokenValidator validator = new OidcIdTokenValidator(provider.discovery().client());
    validator.setClock(clock());
    validator.setClockSkew(MAX_CLOCK_SKEW);
    String errors =
        validator.validate(token).getErrors().stream()
            .map(OAuth2Error::getDescription)
            .collect(Collectors.joining("; "));
    if (!errors.isEmpty() || !nonce.equals(token.getClaims().get("nonce"))) {
      throw invalid(
          errors.isEmpty() ? "belongs to another login" : "is not valid: " + errors,
          "Log in again. If that fails too, compare the clocks of the server and the provider.");
    }
  }

  private Jwt decode(String text) {
    try {
      return provider.discovery().signatures().decode(text);
    } catch (JwtException e) {
      if (e instanceof BadJwtException || e.getCause() instanceof RateLimitReachedException) {
        throw invalid(
            "is not a JWT that is signed with a known key of the provider",
            "Send an access token of this server's OpenID provider. Opaque and encrypted tokens"
                + " are not supported.");
      }
      throw monitor.failed("The signing keys cannot be read", e);
    }
  }

  private static void requireAccessTokenType(Jwt token) {
    JwtTypeValidator header = new JwtTypeValidator("JWT", "at+jwt", "application/at+jwt");
    header.setAllowEmpty(true);
    if (header.validate(token).hasErrors()
        || OTHER_TOKEN_TYPES.contains(String.valueOf(token.getClaims().get("typ")))) {
      throw invalid("is not an access token", "Send the provider's access_token.");
    }
  }

  private Instant requireCurrent(Jwt token) {
    Instant expiresAt = token.getExpiresAt();
    if (expiresAt == null) {
      throw invalid("has no expiry time", "Make the provider add the claim exp.");
    }
    Clock now = clock();
    JwtTimestampValidator times = new JwtTimestampValidator(MAX_CLOCK_SKEW);
    times.setClock(now);
    require(
        times,
        token,
        expiresAt.isBefore(now.instant())
            ? "expired at " + expiresAt
            : "is not valid before " + token.getNotBefore(),
        "Get a new token. The server's time is " + now.instant() + ".");
    return expiresAt;
  }

  private Principal principal(Map<String, Object> claims) {
    RoleMapper roles = new RoleMapper(OidcSettings.PREFIX, settings.roles(), group -> group);
    String nameClaim = settings.effectiveNameClaim();
    if (!(claim(claims, nameClaim) instanceof String account)) {
      throw roles.unusableName("is missing: the access token has no text in " + nameClaim);
    }
    if (nameClaim.equals("email") && "false".equals(String.valueOf(claims.get("email_verified")))) {
      throw roles.unusableName("is an e-mail address that the provider has not verified");
    }
    List<String> groups =
        switch (claim(claims, settings.groupsClaim())) {
          case String only -> List.of(only);
          case Collection<?> all ->
              all.stream().filter(String.class::isInstance).map(String.class::cast).toList();
          case null, default -> List.of();
        };
    return roles.principal(account, groups, "the access token's claim " + settings.groupsClaim());
  }

  /**
   * Returns the claim at a path such as {@code resource_access.mq.roles}, or null. A name in the
   * path may itself contain dots, as URLs and client ids do.
   */
  static @Nullable Object claim(Map<?, ?> claims, String path) {
    Object value = claims.get(path);
    for (int dot = path.indexOf('.'); value == null && dot >= 0; dot = path.indexOf('.', dot + 1)) {
      if (claims.get(path.substring(0, dot)) instanceof Map<?, ?> nested) {
        value = claim(nested, path.substring(dot + 1));
      }
    }
    return value;
  }

  private Clock clock() {
    return Clock.fixed(Instant.ofEpochMilli(time.nowMs()), ZoneOffset.UTC);
  }

  private static void require(
      OAuth2TokenValidator<Jwt> validator, Jwt token, String problem, String remedy) {
    if (validator.validate(token).hasErrors()) {
      throw invalid(problem, remedy);
    }
  }

  private static ApiException invalid(String problem, String remedy) {
    return new ApiException(
        HttpStatus.UNAUTHORIZED, "INVALID_TOKEN", "The token " + problem, remedy);
  }
}
