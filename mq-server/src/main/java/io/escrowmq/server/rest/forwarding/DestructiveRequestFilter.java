package io.escrowmq.server.rest.forwarding;

import io.escrowmq.server.rest.DestructiveRequestCheck;
import io.escrowmq.server.rest.RestCaller;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;
import org.springframework.web.filter.OncePerRequestFilter;
import org.springframework.web.method.HandlerMethod;

/**
 * Runs the {@link DestructiveRequestCheck} after authentication and before forwarding, because
 * merge functions rewrite requests.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE + 20)
final class DestructiveRequestFilter extends OncePerRequestFilter {

  private static final Set<String> READS = Set.of("GET", "HEAD", "OPTIONS");

  private final RouteResolver routes;
  private final Map<HandlerMethod, DestructiveRequestCheck> checks = new ConcurrentHashMap<>();

  DestructiveRequestFilter(RouteResolver routes) {
    this.routes = routes;
  }

  @Override
  protected boolean shouldNotFilter(HttpServletRequest request) {
    return READS.contains(request.getMethod());
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    Optional<DestructiveRequestCheck> check =
        routes
            .handlerOf(request)
            .map(it -> checks.computeIfAbsent(it, DestructiveRequestCheck::new))
            .filter(DestructiveRequestCheck::applies);
    if (check.isEmpty()) {
      chain.doFilter(request, response);
      return;
    }
    byte[] body = request.getInputStream().readAllBytes();
    Map<String, String[]> parameters = new LinkedHashMap<>(request.getParameterMap());
    check
        .get()
        .check(parameters, body)
        .ifPresent(reason -> {
          new RestCaller(request).recordReason(reason);
          parameters.put(DestructiveRequestCheck.REASON, new String[] {reason});
        });
    ServletInputStream copy = new BufferedBody(body);
    chain.doFilter(
        new HttpServletRequestWrapper(request) {
          @Override
          public ServletInputStream getInputStream() {
            return copy;
          }

          @Override
          public Map<String, String[]> getParameterMap() {
            return parameters;
          }
        },
        response);
  }

  private static final class BufferedBody extends ServletInputStream {
    private final ByteArrayInputStream bytes;

    BufferedBody(byte[] body) {
      bytes = new ByteArrayInputStream(body);
    }

    @Override
    public int read() {
      return bytes.read();
    }

    @Override
    public int read(byte[] into, int offset, int length) {
      return bytes.read(into, offset, length);
    }

    @Override
    public boolean isFinished() {
      return bytes.available() == 0;
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void setReadListener(ReadListener listener) {
      throw new IllegalStateException("a buffered body cannot be read asynchronously");
    }
  }
}
