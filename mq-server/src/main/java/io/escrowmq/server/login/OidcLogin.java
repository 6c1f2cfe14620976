package io.escrowmq.server.login;

import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.sessions.LoginTokenEncoder;
import io.escrowmq.server.sessions.SessionCredentials;
import io.escrowmq.server.settings.OidcSettings;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.RandomBytesSource;
import java.util.Map;
import java.util.Objects;
import org.springframework.http.HttpStatus;
import org.springframework.security.oauth2.client.endpoint.OAuth2AuthorizationCodeGrantRequest;
import org.springframework.security.oauth2.client.endpoint.RestClientAuthorizationCodeTokenResponseClient;
import org.springframework.security.oauth2.client.registration.ClientRegistration;
import org.springframework.security.oauth2.core.OAuth2AuthorizationException;
import org.springframework.security.oauth2.core.OAuth2ErrorCodes;
import org.springframework.security.oauth2.core.endpoint.OAuth2AccessTokenResponse;
import org.springframework.security.oauth2.core.endpoint.OAuth2AuthorizationExchange;
import org.springframework.security.oauth2.core.endpoint.OAuth2AuthorizationRequest;
import org.springframework.security.oauth2.core.endpoint.OAuth2AuthorizationResponse;
import org.springframework.security.oauth2.core.endpoint.PkceParameterNames;
import org.springframework.security.oauth2.core.oidc.endpoint.OidcParameterNames;

/**
 * Authenticates operators by OpenID Connect: by a bearer token, or by the authorization code flow
 * with PKCE. The state, the nonce and the code verifier of a flow are hashes of one random seed
 * that the client keeps, so an unfinished flow uses no memory of the server. Thread-safe.
 */
public final class OidcLogin {

  private static final int SEED_BYTES = 32;

  private final OidcProvider provider;
  private final OidcTokenValidator validator;
  private final ProviderMonitor monitor;
  private final RandomBytesSource random;

  /**
   * A started flow.
   *
   * @param url the provider's page at which the person logs in
   * @param seed the secret that the client needs to finish the flow
   */
  public record StartedFlow(String url, String seed) {}

  OidcLogin(
      OidcSettings settings, ProviderMonitor monitor, TimeSource time, RandomBytesSource random) {
    this.provider = new OidcProvider(settings, monitor);
    this.validator = new OidcTokenValidator(settings, provider, monitor, time);
    this.monitor = monitor;
    this.random = random;
  }

  /**
   * Returns the principal of a bearer token. Blocks if the provider's keys must be read.
   *
   * @throws ApiException if the token is invalid (401), grants no role (403), or cannot be checked
   *     (503)
   */
  public Principal authenticate(String accessToken) {
    return validator.accessToken(accessToken).person();
  }

  /**
   * Starts an authorization code flow. Fetches the provider's discovery document first, so that the
   * browser is not redirected to a provider that is down.
   *
   * @param redirectUri the URL to which the provider sends the code; must be registered with the
   *     provider
   * @param reauthenticate whether the provider must ask for credentials even if the person is still
   *     logged in there
   * @throws ApiException if the provider fails (503)
   */
  public StartedFlow start(String redirectUri, boolean reauthenticate) {
    String seed = LoginTokenEncoder.encode(random.bytes(SEED_BYTES));
    OAuth2AuthorizationRequest.Builder request = request(provider.readClient(), seed, redirectUri);
    if (reauthenticate) {
      request.additionalParameters(Map.of("prompt", "login"));
    }
    return new StartedFlow(request.build().getAuthorizationRequestUri(), seed);
  }

  /**
   * Finishes a flow: exchanges the code for tokens, and validates the ID token.
   *
   * @throws ApiException if the response belongs to another flow or is refused (401), or if the
   *     provider fails (503)
   */
  public SessionCredentials finish(String seed, String redirectUri, String state, String code) {
    if (seed.isEmpty() || !derived("state", seed).equals(state)) {
      throw refused("This login was not started in this browser, or was started too long ago");
    }
    ClientRegistration client = provider.discovery().client();
    var exchange =
        new OAuth2AuthorizationExchange(
            request(client, seed, redirectUri).build(),
            OAuth2AuthorizationResponse.success(code)
                .redirectUri(redirectUri)
                .state(state)
                .build());
    var tokenClient = new RestClientAuthorizationCodeTokenResponseClient();
    tokenClient.setRestClient(provider.tokenEndpoint());
    OAuth2AccessTokenResponse tokens;
    try {
      tokens =
          tokenClient.getTokenResponse(new OAuth2AuthorizationCodeGrantRequest(client, exchange));
    } catch (OAuth2AuthorizationException e) {
      throw e.getError().getErrorCode().equals(OAuth2ErrorCodes.INVALID_GRANT)
          ? refused("The provider refuses the login's code, which has expired or was used before")
          : monitor.failed("A code cannot be exchanged; check client-id and client-secret", e);
    }
    if (!(tokens.getAdditionalParameters().get(OidcParameterNames.ID_TOKEN) instanceof String id)) {
      throw refused("The provider sent no ID token; its client must allow the scope openid");
    }
    validator.checkIdToken(id, derived("nonce", seed));
    return new OidcSessionCredentials(validator, tokens);
  }

  private static OAuth2AuthorizationRequest.Builder request(
      ClientRegistration client, String seed, String redirectUri) {
    String verifier = derived("verifier", seed);
    return OAuth2AuthorizationRequest.authorizationCode()
        .authorizationUri(Objects.requireNonNull(client.getProviderDetails().getAuthorizationUri()))
        .clientId(client.getClientId())
        .scopes(client.getScopes())
        .redirectUri(redirectUri)
        .state(derived("state", seed))
        .attributes(Map.of(PkceParameterNames.CODE_VERIFIER, verifier))
        .additionalParameters(
            Map.of(
                OidcParameterNames.NONCE,
                derived("nonce", seed),
                PkceParameterNames.CODE_CHALLENGE,
                LoginTokenEncoder.sha256(verifier),
                PkceParameterNames.CODE_CHALLENGE_METHOD,
                "S256"));
  }

  private static String derived(String purpose, String seed) {
    return LoginTokenEncoder.sha256(purpose + " " + seed);
  }

  private static ApiException refused(String problem) {
    return new ApiException(HttpStatus.UNAUTHORIZED, "LOGIN_FAILED", problem, "Log in again.");
  }
}
