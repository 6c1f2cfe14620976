package io.escrowmq.server.console;

import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpHeaders;
import org.springframework.stereotype.Component;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Serves {@code /console/} and redirects {@code /} to it, before authentication: the files are the
 * same for all users and contain no data. All other requests are passed on to the REST API.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE + 5)
final class ConsoleFilter extends OncePerRequestFilter {

  private static final String HOME = "/console/";
  private static final String API = "/api/";
  private static final String CACHE_FOREVER = "public, max-age=31536000, immutable";

  /**
   * The Content-Security-Policy. It forbids resources from other origins, inline scripts,
   * assignments of strings to {@code innerHTML} and the like, and embedding the console in a frame.
   */
  private static final String POLICY =
      "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none';"
          + " object-src 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

  private static final Map<String, String> HEADERS =
      Map.of(
          "Content-Security-Policy", POLICY,
          "X-Content-Type-Options", "nosniff",
          "X-Frame-Options", "DENY",
          "Referrer-Policy", "no-referrer",
          "Cross-Origin-Opener-Policy", "same-origin",
          "Cross-Origin-Resource-Policy", "same-origin",
          "Permissions-Policy", "camera=(), geolocation=(), microphone=(), payment=(), usb=()");

  private volatile @Nullable ConsoleFiles files;

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    String path = request.getRequestURI().substring(request.getContextPath().length());
    if (path.equals("/") || path.equals("/console")) {
      response.setHeader(HttpHeaders.LOCATION, request.getContextPath() + HOME);
      response.setStatus(HttpServletResponse.SC_FOUND);
    } else if (!path.startsWith(HOME)) {
      if (path.startsWith(API)) {
        // Responses contain messages, which must not be cached on the user's disk.
        response.setHeader(HttpHeaders.CACHE_CONTROL, "no-store");
        response.setHeader("X-Content-Type-Options", "nosniff");
      }
      chain.doFilter(request, response);
    } else if (path.equals(HOME)) {
      serveFile(request, response, files().page(), "no-cache");
    } else {
      serveFile(request, response, files().file(path.substring(HOME.length())), CACHE_FOREVER);
    }
  }

  private static void serveFile(
      HttpServletRequest request,
      HttpServletResponse response,
      Optional<ConsoleFile> found,
      String caching)
      throws IOException {
    HEADERS.forEach(response::setHeader);
    if (!request.getMethod().equals("GET") && !request.getMethod().equals("HEAD")) {
      response.setHeader(HttpHeaders.ALLOW, "GET, HEAD");
      response.setStatus(HttpServletResponse.SC_METHOD_NOT_ALLOWED);
      return;
    }
    if (found.isEmpty()) {
      response.setHeader(HttpHeaders.CACHE_CONTROL, "no-store");
      response.setStatus(HttpServletResponse.SC_NOT_FOUND);
      return;
    }
    ConsoleFile file = found.get();
    String accepted = request.getHeader(HttpHeaders.ACCEPT_ENCODING);
    boolean zipped = accepted != null && accepted.contains("gzip");
    byte[] content = file.content(zipped);
    response.setHeader(HttpHeaders.CACHE_CONTROL, caching);
    response.setHeader(HttpHeaders.VARY, HttpHeaders.ACCEPT_ENCODING);
    if (zipped) {
      response.setHeader(HttpHeaders.CONTENT_ENCODING, "gzip");
    }
    response.setContentType(file.type());
    response.setContentLength(content.length);
    if (request.getMethod().equals("GET")) {
      response.getOutputStream().write(content);
    }
  }

  /** Loads the files on the first request. Concurrent first requests may each load them. */
  private ConsoleFiles files() throws IOException {
    ConsoleFiles known = files;
    if (known == null) {
      known = ConsoleFiles.read();
      files = known;
    }
    return known;
  }
}
