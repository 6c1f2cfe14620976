package io.escrowmq.server.login;

import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.sessions.SessionCredentials;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.security.oauth2.client.endpoint.OAuth2RefreshTokenGrantRequest;
import org.springframework.security.oauth2.client.endpoint.RestClientRefreshTokenTokenResponseClient;
import org.springframework.security.oauth2.core.OAuth2AccessToken;
import org.springframework.security.oauth2.core.OAuth2AuthorizationException;
import org.springframework.security.oauth2.core.OAuth2ErrorCodes;
import org.springframework.security.oauth2.core.OAuth2RefreshToken;
import org.springframework.security.oauth2.core.endpoint.OAuth2AccessTokenResponse;

/**
 * The OpenID Connect tokens of a login session. The access token is refreshed after the recheck
 * interval and when it expires, so that changed groups and disabled accounts take effect. While the
 * provider is down, the session lasts until the access token expires. Not thread-safe.
 */
final class OidcSessionCredentials implements SessionCredentials {

  private final OidcTokenValidator validator;
  private OAuth2AccessToken accessToken;
  private @Nullable OAuth2RefreshToken refreshToken;
  private long checkedAtNanos;
  private long expiresAtMs = Long.MAX_VALUE;

  OidcSessionCredentials(OidcTokenValidator validator, OAuth2AccessTokenResponse tokens) {
    this.validator = validator;
    this.accessToken = tokens.getAccessToken();
    this.refreshToken = tokens.getRefreshToken();
    this.checkedAtNanos = validator.time().nanos();
  }

  @Override
  public Verified verify() {
    long ageNanos = validator.time().nanos() - checkedAtNanos;
    boolean due =
        ageNanos >= validator.settings().recheckInterval().toNanos()
            || validator.time().nowMs() >= expiresAtMs;
    if (due && refreshToken != null) {
      refresh(refreshToken);
      checkedAtNanos = validator.time().nanos();
    }
    OidcTokenValidator.AccessToken token = validator.accessToken(accessToken.getTokenValue());
    expiresAtMs = token.expiresAt().toEpochMilli();
    return new Verified(token.person(), "Bearer " + accessToken.getTokenValue());
  }

  private void refresh(OAuth2RefreshToken grant) {
    OidcProvider provider = validator.provider();
    var tokenClient = new RestClientRefreshTokenTokenResponseClient();
    tokenClient.setRestClient(provider.tokenEndpoint());
    try {
      OAuth2AccessTokenResponse tokens =
          tokenClient.getTokenResponse(
              new OAuth2RefreshTokenGrantRequest(
                  provider.discovery().client(), accessToken, grant));
      accessToken = tokens.getAccessToken();
      refreshToken = tokens.getRefreshToken() == null ? grant : tokens.getRefreshToken();
      validator.monitor().succeeded();
    } catch (OAuth2AuthorizationException e) {
      if (e.getError().getErrorCode().equals(OAuth2ErrorCodes.INVALID_GRANT)) {
        throw new ApiException(
            HttpStatus.UNAUTHORIZED,
            "NOT_AUTHENTICATED",
            "The OpenID provider has ended the login",
            "Log in again.");
      }
      validator.monitor().record("A session's token cannot be refreshed", e);
    }
  }
}
