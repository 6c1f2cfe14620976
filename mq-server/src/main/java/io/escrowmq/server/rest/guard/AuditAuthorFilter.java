package io.escrowmq.server.rest.guard;

import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.ScopeBindingFilter;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.security.Principal;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;

/**
 * Makes the sender of a request the author of its changes in the audit log: the authenticated user
 * if there is one, otherwise the name that the request gives.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE + 11)
final class AuditAuthorFilter extends ScopeBindingFilter {

  @Override
  protected <T> T callInScope(HttpServletRequest request, Callable<T> chain) throws Exception {
    return new Sender(request).call(chain);
  }

  /**
   * The author of a request's changes. The values are looked up only when an audit record is
   * written, at which point the request has been read.
   */
  private record Sender(HttpServletRequest request) implements Author {

    @Override
    public String user() {
      return request.getAttribute(RestCaller.PRINCIPAL) instanceof Principal known
          ? known.name()
          : attribute(RestCaller.OPERATOR_NAME, "");
    }

    @Override
    public String from() {
      return "rest@" + request.getRemoteAddr();
    }

    @Override
    public String reason() {
      return attribute(
          RestCaller.REASON, Objects.requireNonNullElse(request.getParameter("reason"), ""));
    }

    private String attribute(String name, String otherwise) {
      return request.getAttribute(name) instanceof String text ? text : otherwise;
    }
  }
}
