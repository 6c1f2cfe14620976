package io.escrowmq.server.rest.guard;

import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.spi.protocol.http.KnownHosts;
import io.escrowmq.spi.protocol.http.PageRules;
import io.escrowmq.spi.protocol.http.PageRules.Refusal;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.filter.OncePerRequestFilter;

/** Rejects cross-site requests from browsers. See {@link PageRules}. */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE + 3)
final class CrossSiteRequestFilter extends OncePerRequestFilter {

  private final ActuatorPaths actuator;
  private final PageRules rules;

  CrossSiteRequestFilter(
      EscrowSettings settings,
      ActuatorPaths actuator,
      @Value("${server.address}") String address,
      @Value("${management.server.address:${server.address}}") String managementAddress) {
    this.actuator = actuator;
    this.rules =
        new PageRules(
            KnownHosts.of(
                settings.effectiveAdvertisedAddress(),
                List.of(address, managementAddress),
                settings.security().allowedHostNames(),
                SingletonSupplier.of(CrossSiteRequestFilter::namesOfMachine)::obtain),
            settings.security().enabled());
  }

  /** Looks up the machine's host names. Called only once, because the lookup may take seconds. */
  private static Set<String> namesOfMachine() {
    try {
      InetAddress machine = InetAddress.getLocalHost();
      return Set.copyOf(List.of(machine.getHostName(), machine.getCanonicalHostName()));
    } catch (UnknownHostException _) {
      return Set.of();
    }
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    Optional<Refusal> refusal = refusal(request);
    if (refusal.isPresent()) {
      Refusal why = refusal.get();
      new ApiException(HttpStatus.FORBIDDEN, why.code(), why.detail(), why.hint()).write(response);
    } else {
      chain.doFilter(request, response);
    }
  }

  private Optional<Refusal> refusal(HttpServletRequest request) {
    boolean health =
        ActuatorPaths.isUnder(ActuatorPaths.DEFAULT_HEALTH_PATH, actuator.normalizedPath(request));
    ServletRequestView view = new ServletRequestView(request);
    return (health ? Optional.<Refusal>empty() : rules.ofHost(view)).or(() -> rules.ofPage(view));
  }

  private record ServletRequestView(HttpServletRequest request) implements PageRules.Asked {

    @Override
    public String method() {
      return request.getMethod();
    }

    /** Returns the Host header, or the server name of an HTTP/2 request that has no such header. */
    @Override
    public String host() {
      String header = request.getHeader(HttpHeaders.HOST);
      return header == null ? Optional.ofNullable(request.getServerName()).orElse("") : header;
    }

    @Override
    public @Nullable String header(String name) {
      return request.getHeader(name);
    }
  }
}
