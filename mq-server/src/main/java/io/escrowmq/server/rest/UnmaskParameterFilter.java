package io.escrowmq.server.rest;

import io.escrowmq.broker.masking.UnmaskScope;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.security.Role;
import jakarta.servlet.http.HttpServletRequest;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;

/** Runs a request that has the query parameter {@code unmask=REASON} in an {@link UnmaskScope}. */
@Component
@Order(Ordered.LOWEST_PRECEDENCE)
public final class UnmaskParameterFilter extends ScopeBindingFilter {

  static final String PARAMETER = "unmask";

  private static final Pattern NO_REASON = Pattern.compile("(?i)\\s*(true|false|yes|no|0|1)?\\s*");

  /** Refuses a request to unmask that has no reason, or whose user lacks the role. */
  public static void check(RestCaller caller) {
    if (UnmaskScope.reason().isEmpty()) {
      return;
    }
    if (UnmaskScope.reason().filter(NO_REASON.asMatchPredicate()).isPresent()) {
      throw ApiException.invalid(
          "The value of 'unmask' must be a reason for the audit log",
          "Name the ticket or the purpose, as in unmask=ticket-4711.");
    }
    if (caller.current().user().filter(it -> !it.has(Role.UNMASK)).isPresent()) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "user " + caller.current().userName() + " may not unmask: the role UNMASK is required",
          "Ask an administrator to grant this role, which super users need too.");
    }
  }

  @Override
  protected <T> T callInScope(HttpServletRequest request, Callable<T> chain) throws Exception {
    // The query is tested first, because getParameter would consume a form-encoded body.
    String query = request.getQueryString();
    String reason =
        query != null && query.contains(PARAMETER) ? request.getParameter(PARAMETER) : null;
    return reason == null ? chain.call() : UnmaskScope.call(reason, chain);
  }
}
