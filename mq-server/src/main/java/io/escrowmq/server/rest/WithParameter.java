package io.escrowmq.server.rest;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a request to add one parameter or to override its value.
 */
final class WithParameter extends HttpServletRequestWrapper {

  private final String name;
  private final String value;

  WithParameter(HttpServletRequest request, String name, String value) {
    super(request);
    this.name = name;
    this.value = value;
  }

  @Override
  public @Nullable String getParameter(String wanted) {
    return wanted.equals(name) ? value : super.getParameter(wanted);
  }

  @Override
  public String @Nullable [] getParameterValues(String wanted) {
    return wanted.equals(name) ? new String[] {value} : super.getParameterValues(wanted);
  }

  @Override
  public Map<String, String[]> getParameterMap() {
    Map<String, String[]> parameters = new HashMap<>(super.getParameterMap());
    parameters.put(name, new String[] {value});
    return parameters;
  }
}
