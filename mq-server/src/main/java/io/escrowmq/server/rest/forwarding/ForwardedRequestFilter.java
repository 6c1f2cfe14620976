package io.escrowmq.server.rest.forwarding;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.crypto.Mac;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpHeaders;
import org.springframework.stereotype.Component;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Restores the client's address in a request that another server of the cluster forwarded, for
 * {@link HttpServletRequest#getRemoteAddr} and therefore for permissions, audit and logins. The
 * forwarding server sends the address in a header, with an HMAC under a key that only servers on
 * the same store have. The HMAC covers the request's method, path, query and credentials and a
 * timestamp, so it cannot be reused for a request that differs in these. A header without a valid
 * HMAC is ignored.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE + 5)
final class ForwardedRequestFilter extends OncePerRequestFilter {

  /**
   * The header's value is {@code address time code}, with the time in milliseconds since the epoch.
   */
  static final String HEADER = "EscrowMQ-Client-Address";

  private static final Logger log = LoggerFactory.getLogger(ForwardedRequestFilter.class);

  /** The validity of a header, which allows for clock skew between servers. */
  private static final long VALID_MS = Duration.ofMinutes(5).toMillis();

  private final NodeLifecycle lifecycle;
  private final TimeSource time;
  private final Map<String, byte[]> keys = new ConcurrentHashMap<>();

  ForwardedRequestFilter(NodeLifecycle lifecycle, TimeSource time) {
    this.time = time;
    this.lifecycle = lifecycle;
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    String header = request.getHeader(HEADER);
    Optional<String> client = header == null ? Optional.empty() : verifiedAddress(header, request);
    request.setAttribute(RestCaller.FROM_PEER, client.isPresent());
    chain.doFilter(
        client
            .<HttpServletRequest>map(address -> new ClientAddressRequest(request, address))
            .orElse(request),
        response);
  }

  /**
   * Returns the header that identifies the client to the broker's server, or empty if the shared
   * key is unavailable.
   */
  Optional<String> header(ClusterServer cluster, String broker, PeerRequest request, URI target) {
    String address = request.clientAddress();
    String timeMs = Long.toString(time.nowMs());
    String path = target.getRawPath();
    @Nullable String query = target.getRawQuery();
    return key(cluster, broker)
        .map(key -> hmac(key, address, timeMs, request, path, query))
        .map(code -> address + " " + timeMs + " " + code);
  }

  private Optional<String> verifiedAddress(String header, HttpServletRequest request) {
    String[] parts = header.split(" ", -1);
    String broker = request.getParameter(BrokerResolver.BROKER);
    if (parts.length != 3
        || broker == null
        || !(lifecycle.node().orElse(null) instanceof ClusterServer cluster)
        || !isRecent(parts[1])) {
      return Optional.empty();
    }
    String path = request.getRequestURI();
    @Nullable String query = request.getQueryString();
    return key(cluster, broker)
        .map(key ->
            hmac(
                key,
                parts[0],
                parts[1],
                PeerRequest.of(request).to(request.getMethod(), path),
                path,
                query))
        .filter(code ->
            MessageDigest.isEqual(
                code.getBytes(StandardCharsets.UTF_8), parts[2].getBytes(StandardCharsets.UTF_8)))
        .map(_ -> parts[0]);
  }

  private boolean isRecent(String timeMs) {
    try {
      return Math.abs(time.nowMs() - Long.parseLong(timeMs)) < VALID_MS;
    } catch (NumberFormatException e) {
      return false;
    }
  }

  private Optional<byte[]> key(ClusterServer cluster, String broker) {
    byte[] known = keys.get(broker);
    if (known != null) {
      return Optional.of(known);
    }
    try {
      Optional<byte[]> read = cluster.commonKey(broker, HEADER);
      read.ifPresent(key -> keys.put(broker, key));
      return read;
    } catch (StorageException e) {
      log.warn("the client's address cannot be forwarded or verified: {}", e.getMessage());
      return Optional.empty();
    }
  }

  private static String hmac(
      byte[] key,
      String address,
      String timeMs,
      PeerRequest request,
      String path,
      @Nullable String query) {
    String text =
        String.join(
            "\n",
            address,
            timeMs,
            request.method(),
            path,
            Objects.requireNonNullElse(query, ""),
            request.headers().getOrDefault(HttpHeaders.AUTHORIZATION, ""));
    Mac mac = HashFunctions.newHmacSha256(key);
    return Base64.getEncoder().encodeToString(mac.doFinal(text.getBytes(StandardCharsets.UTF_8)));
  }

  /** Presents the request as if it came directly from the client. */
  private static final class ClientAddressRequest extends HttpServletRequestWrapper {

    private final String address;

    ClientAddressRequest(HttpServletRequest request, String address) {
      super(request);
      this.address = address;
    }

    @Override
    public String getRemoteAddr() {
      return address;
    }

    @Override
    public String getRemoteHost() {
      return address;
    }
  }
}
