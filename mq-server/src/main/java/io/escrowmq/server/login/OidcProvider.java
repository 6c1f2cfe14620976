package io.escrowmq.server.login;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jose.util.Resource;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import io.escrowmq.server.settings.OidcSettings;
import io.escrowmq.server.settings.TrustedAuthorities;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.http.HttpClient;
import java.text.ParseException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.http.converter.FormHttpMessageConverter;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.security.oauth2.client.registration.ClientRegistration;
import org.springframework.security.oauth2.client.registration.ClientRegistrations;
import org.springframework.security.oauth2.core.ClientAuthenticationMethod;
import org.springframework.security.oauth2.core.OAuth2AuthorizationException;
import org.springframework.security.oauth2.core.OAuth2Error;
import org.springframework.security.oauth2.core.OAuth2ErrorCodes;
import org.springframework.security.oauth2.core.OAuth2TokenValidatorResult;
import org.springframework.security.oauth2.core.http.converter.OAuth2AccessTokenResponseHttpMessageConverter;
import org.springframework.security.oauth2.core.http.converter.OAuth2ErrorHttpMessageConverter;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.jwt.NimbusJwtDecoder;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;

/** Reads the endpoints and the signing keys of the OpenID provider on first use. Thread-safe. */
final class OidcProvider {

  /** How long cached signing keys stay in use while the provider is down. */
  private static final Duration MAX_KEY_AGE = Duration.ofHours(12);

  /**
   * A token with an unknown key id makes the server reload the provider's signing keys, at most
   * twice in this interval.
   */
  private static final Duration KEY_RELOAD_INTERVAL = Duration.ofSeconds(5);

  private final OidcSettings settings;
  private final String issuer;
  private final String clientSecret;
  private final ProviderMonitor monitor;
  private final RestClient documents;
  private final RestClient tokenEndpoint;
  private volatile @Nullable Discovery discovery;

  /**
   * The endpoints and signing keys that OpenID discovery has found.
   *
   * @param signatures checks a token's signature, but none of its claims
   */
  record Discovery(ClientRegistration client, JwtDecoder signatures) {}

  OidcProvider(OidcSettings settings, ProviderMonitor monitor) {
    this.settings = settings;
    this.issuer = Objects.requireNonNull(settings.issuer());
    this.clientSecret = settings.readClientSecret();
    this.monitor = monitor;
    JdkClientHttpRequestFactory requests =
        new JdkClientHttpRequestFactory(
            HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(settings.timeout())
                .sslContext(TrustedAuthorities.read(OidcSettings.PREFIX, settings.tlsAuthority()))
                .build());
    requests.setReadTimeout(settings.timeout());
    this.documents = RestClient.builder().requestFactory(requests).build();
    this.tokenEndpoint =
        RestClient.builder()
            .requestFactory(requests)
            .configureMessageConverters(converters -> {
              converters.addCustomConverter(new FormHttpMessageConverter());
              converters.addCustomConverter(new OAuth2AccessTokenResponseHttpMessageConverter());
            })
            .defaultStatusHandler(
                HttpStatusCode::isError,
                (_, response) -> {
                  throw new OAuth2AuthorizationException(tokenError(response));
                })
            .build();
  }

  /** Reads the error of a token request. Spring's handler reads only responses with status 400. */
  private static OAuth2Error tokenError(ClientHttpResponse response) throws IOException {
    HttpStatusCode status = response.getStatusCode();
    if (status.is5xxServerError()
        || status.isSameCodeAs(HttpStatus.TOO_MANY_REQUESTS)
        || status.isSameCodeAs(HttpStatus.REQUEST_TIMEOUT)) {
      return new OAuth2Error(OAuth2ErrorCodes.TEMPORARILY_UNAVAILABLE, "HTTP " + status, null);
    }
    try {
      return new OAuth2ErrorHttpMessageConverter().read(OAuth2Error.class, response);
    } catch (HttpMessageNotReadableException _) {
      return new OAuth2Error("HTTP " + status.value(), "the body is not an OAuth error", null);
    }
  }

  /** Returns the HTTP client for token requests. */
  RestClient tokenEndpoint() {
    return tokenEndpoint;
  }

  /**
   * Returns the provider's endpoints and signing keys, which are fetched on the first call.
   *
   * @throws io.escrowmq.server.rest.ApiException if the provider fails
   */
  Discovery discovery() {
    Discovery known = discovery;
    if (known == null) {
      ClientRegistration client = readClient();
      known = new Discovery(client, readKeys(client));
      discovery = known;
    }
    return known;
  }

  /**
   * Reads the provider's current endpoints.
   *
   * @throws io.escrowmq.server.rest.ApiException if the provider fails
   */
  ClientRegistration readClient() {
    String url = issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration";
    try {
      Map<String, Object> document = JSONObjectUtils.parse(read(url));
      checkDocument(document);
      ClientRegistration.Builder client =
          ClientRegistrations.fromOidcConfiguration(document)
              .clientId(Objects.requireNonNull(settings.clientId()))
              .scope(settings.scopeNames());
      if (clientSecret.isEmpty()) {
        client.clientAuthenticationMethod(ClientAuthenticationMethod.NONE);
      } else {
        client.clientSecret(clientSecret);
      }
      monitor.succeeded();
      return client.build();
    } catch (RestClientException | ParseException | IllegalArgumentException e) {
      throw monitor.failed("Check issuer and tls-authority; " + url + " is not usable", e);
    }
  }

  private void checkDocument(Map<String, Object> document) throws ParseException {
    if (!issuer.equals(document.get("issuer"))) {
      throw new ParseException("the provider's issuer is " + document.get("issuer"), 0);
    }
    boolean needsTls = issuer.startsWith("https:") && !settings.allowPlaintext();
    for (String endpoint : List.of("authorization_endpoint", "token_endpoint", "jwks_uri")) {
      if (!String.valueOf(document.get(endpoint)).matches(needsTls ? "https:.*" : "https?:.*")) {
        throw new ParseException(endpoint + " is missing or does not use TLS", 0);
      }
    }
  }

  private JwtDecoder readKeys(ClientRegistration client) {
    String url = Objects.requireNonNull(client.getProviderDetails().getJwkSetUri());
    JWKSource<SecurityContext> keys;
    try {
      keys =
          JWKSourceBuilder.create(URI.create(url).toURL(), _ -> readKeySet(url))
              .refreshAheadCache(false)
              .rateLimited(KEY_RELOAD_INTERVAL.toMillis())
              .outageTolerant(MAX_KEY_AGE.toMillis())
              .build();
      var _ = keys.get(new JWKSelector(new JWKMatcher.Builder().build()), null);
    } catch (KeySourceException | MalformedURLException e) {
      throw monitor.failed("The keys at " + url + " cannot be read", e);
    }
    Set<JWSAlgorithm> asymmetric = new HashSet<>(JWSAlgorithm.Family.RSA);
    asymmetric.addAll(JWSAlgorithm.Family.EC);
    DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
    processor.setJWSKeySelector(new JWSVerificationKeySelector<>(asymmetric, keys));
    // OidcTokenValidator checks the type and the claims, with messages that name the remedy.
    processor.setJWSTypeVerifier((_, _) -> {});
    processor.setJWTClaimsSetVerifier((_, _) -> {});
    NimbusJwtDecoder decoder = new NimbusJwtDecoder(processor);
    decoder.setJwtValidator(_ -> OAuth2TokenValidatorResult.success());
    return decoder;
  }

  private Resource readKeySet(String url) throws IOException {
    try {
      return new Resource(read(url), "application/json");
    } catch (RestClientException e) {
      if (discovery != null) { // record here: with cached keys, the key source does not throw
        monitor.record("The keys at " + url + " cannot be read", e);
      }
      throw new IOException(e);
    }
  }

  private String read(String url) {
    return Objects.requireNonNullElse(
        documents.get().uri(URI.create(url)).retrieve().body(String.class), "");
  }
}
