package io.escrowmq.server.rest;

import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.springframework.web.filter.OncePerRequestFilter;

/** A filter that binds a scoped value while the rest of the chain handles a request. */
public abstract class ScopeBindingFilter extends OncePerRequestFilter {
  /** Calls the rest of the chain in the request's scope. */
  protected abstract <T> T callInScope(HttpServletRequest request, Callable<T> chain)
      throws Exception;

  @Override
  protected final void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    try {
      boolean _ =
          callInScope(
              request,
              () -> {
                chain.doFilter(request, response);
                return true;
              });
    } catch (ServletException | IOException | RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new ServletException(e);
    }
  }
}
