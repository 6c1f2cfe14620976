package io.escrowmq.spi.protocol.http;

import java.net.URI;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The protection of HTTP listeners against cross-site request forgery (CSRF). A browser reports a
 * request's origin in headers that a page cannot change ({@code Sec-Fetch-Site}, {@code Origin});
 * other clients omit these headers and are not affected. If authentication is disabled, the request
 * must also use one of the server's own host names; see {@link KnownHosts}.
 *
 * @param hosts the server's host names
 * @param asksUsers whether authentication is required
 */
public record PageRules(KnownHosts hosts, boolean asksUsers) {

  private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD");
  private static final Set<String> SAME_ORIGIN_VALUES = Set.of("same-origin", "none");

  /** The reason for rejecting a request with status 403. */
  public record Refusal(String code, String detail, String hint) {}

  public interface Asked {

    /** Returns the HTTP method, for example {@code GET}. */
    String method();

    /**
     * Returns the host that the client addressed, with or without a port; empty if the client sent
     * none.
     */
    String host();

    /** Returns a header, or null if absent. */
    @Nullable String header(String name);
  }

  /**
   * Returns a rejection if authentication is disabled and the request's host is not one of the
   * server's names.
   */
  public Optional<Refusal> ofHost(Asked request) {
    String host = request.host();
    if (asksUsers || host.isEmpty() || hosts.has(host)) {
      return Optional.empty();
    }
    String name = KnownHosts.nameOf(host);
    return Optional.of(
        new Refusal(
            "HOST_NOT_ALLOWED",
            "This server does not recognize the host name "
                + name
                + ". Authentication is disabled, so the request could be a DNS rebinding"
                + " attack from another site",
            "If the name belongs to this server, allow it with"
                + " escrowmq.security.allowed-hosts="
                + name
                + ", or enable authentication: docs/operating/security.md."));
  }

  /** Returns a rejection if the request comes from a page of another site. */
  public Optional<Refusal> ofPage(Asked request) {
    return isCrossSite(request) ? Optional.of(crossSiteRefusal(request)) : Optional.empty();
  }

  /**
   * Whether a page of another site has made the request. Following a link does not count, because
   * the other site cannot read the response.
   */
  private boolean isCrossSite(Asked request) {
    boolean link =
        SAFE_METHODS.contains(request.method())
            && "navigate".equals(request.header("Sec-Fetch-Mode"));
    String site = request.header("Sec-Fetch-Site");
    String origin = request.header("Origin");
    boolean own =
        site != null
            ? SAME_ORIGIN_VALUES.contains(site.toLowerCase(Locale.ROOT))
            : origin == null
                || isSame(authority(origin), request.host())
                || hasCustomHeader(request);
    return !own && !link && !(origin != null && hosts.isListed(authority(origin)));
  }

  /**
   * Whether the request has the header {@code X-Requested-With}. Browsers let a page set a custom
   * header only in requests to the page's own origin, so this check also works behind a proxy that
   * rewrites the host name.
   */
  private static boolean hasCustomHeader(Asked request) {
    return request.header("X-Requested-With") != null;
  }

  /**
   * Compares an origin with the host, ignoring the port if the host has none, because proxies often
   * omit it.
   */
  private static boolean isSame(String origin, String host) {
    String name = KnownHosts.nameOf(host);
    boolean hasPort = host.matches(".*:\\d+");
    return !origin.isEmpty()
        && KnownHosts.nameOf(origin).equals(name)
        && (!hasPort || port(origin).equals(port(host)));
  }

  private static String port(String authority) {
    return authority.replaceFirst("^.*?(?::(\\d+))?$", "$1");
  }

  /** Returns the host and port of an origin, or an empty string if the origin is invalid. */
  private static String authority(String origin) {
    try {
      URI uri = URI.create(origin);
      int port = uri.getPort() >= 0 ? uri.getPort() : "https".equals(uri.getScheme()) ? 443 : 80;
      return uri.getHost() == null ? "" : uri.getHost() + ":" + port;
    } catch (IllegalArgumentException _) {
      return "";
    }
  }

  private static Refusal crossSiteRefusal(Asked request) {
    String origin = request.header("Origin");
    String name = origin == null ? "" : KnownHosts.nameOf(authority(origin));
    return new Refusal(
        "FOREIGN_PAGE",
        "Rejected a cross-site browser request sent by a page %s; nothing was done"
            .formatted(name.isEmpty() ? "of another site" : "from " + name),
        ("Use the console or a client other than a browser. To allow requests from a trusted"
                + " site, set escrowmq.security.allowed-hosts=%s.")
            .formatted(name.isEmpty() ? "NAME" : name));
  }
}
